#include "recovery/exchange.h"

#include <algorithm>
#include <filesystem>
#include <vector>

#include "recovery/hooks.h"
#include "recovery/or_throw.h"
#include "storage/posix_disk.h"

namespace quorate::recovery {
namespace {

namespace fs = std::filesystem;

constexpr const char* being_built = "new-cluster.building";  // the old data still counts
constexpr const char* built = "new-cluster.built";           // the old data is moving out
constexpr const char* moving_in = "new-cluster.moving";      // the new data is moving in
constexpr const char* in_place = "new-cluster.done";

void rename_durably(const fs::path& from, const fs::path& to) {
  fs::rename(from, to);
  or_throw(storage::sync_directory_at(to.parent_path().string()));
  or_throw(storage::sync_directory_at(from.parent_path().string()));
}

// The keys of the old members go too, since new members may have their ids.
bool belongs_to_the_cluster(const fs::path& path) {
  constexpr std::string_view names[] = {"identity",  "log",      "state",  "member.keys",
                                        "pool.seed", "outdated", "starts", "peer-marks"};
  constexpr std::string_view prefixes[] = {"wal-", "spare-", "newest-", restart_file_prefix};
  const std::string name = path.filename().string();
  return std::ranges::count(names, name) != 0 ||
         (std::ranges::any_of(prefixes, [&](std::string_view prefix) { return name.starts_with(prefix); }) &&
          fs::is_regular_file(path));
}

std::vector<fs::path> entries_of(const fs::path& directory) {
  if (!fs::exists(directory)) return {};
  return {fs::directory_iterator(directory), fs::directory_iterator()};
}

// The directories may be mount points, and may hold other files. So the node's files move one by one.
// `stays` is a log directory within `from` that was named separately, and so moves its own files.
void move_node_files(const fs::path& from, const fs::path& to, const fs::path& stays = {}) {
  for (const fs::path& path : entries_of(from)) {
    std::error_code ignored;
    if (!belongs_to_the_cluster(path) || fs::equivalent(path, stays, ignored)) continue;
    fs::create_directories(to);
    rename_durably(path, to / path.filename());
  }
}

void keep_earlier_old_data(const fs::path& directory) {
  if (!fs::exists(directory / old_data)) return;
  for (int number = 1;; ++number) {
    const fs::path aside = directory / (old_data + ("." + std::to_string(number)));
    if (!fs::exists(aside)) return rename_durably(directory / old_data, aside);
  }
}

}  // namespace

ExchangeStage exchange_stage(const Location& node) {
  const auto has = [&node](const char* name) {
    std::error_code ignored;  // whoever opens the directory next tells that it can not be read
    return fs::exists(fs::path(node.data) / name, ignored);
  };
  if (has(built) || has(moving_in)) return ExchangeStage::interrupted;
  return has(in_place) ? ExchangeStage::done : ExchangeStage::none;
}

void clear_unfinished(const Location& node) {
  for (const fs::path& path : entries_of(node.data)) {
    if (path.filename().string().starts_with(scratch_prefix)) fs::remove_all(path);
  }
  fs::remove_all(fs::path(node.data) / being_built);
  if (!node.log.empty()) fs::remove_all(fs::path(node.log) / being_built);
}

Location begin_exchange(const Location& node) {
  forget_exchange(node);
  keep_earlier_old_data(node.data);
  if (!node.log.empty()) keep_earlier_old_data(node.log);
  return {node.data + "/" + being_built, node.log.empty() ? "" : node.log + "/" + being_built};
}

void commit_exchange(const Location& node) {
  rename_durably(fs::path(node.data) / being_built, fs::path(node.data) / built);
  finish_exchange(node);
}

void finish_exchange(const Location& node) {
  const fs::path data = node.data;
  const fs::path log = node.log;
  if (log.empty() && !fs::exists(data / built / "log") && !fs::exists(data / moving_in / "log") &&
      (fs::exists(data / built) || !fs::exists(data / "log")))
    throw std::runtime_error(
        "the interrupted recovery had a log directory of its own: name it with --wal-dir");
  if (fs::exists(data / built)) {
    if (!log.empty()) move_node_files(log, log / old_data);
    move_node_files(data, data / old_data, log);
    rename_durably(data / built, data / moving_in);
  }
  if (!log.empty()) {
    move_node_files(log / being_built, log);
    fs::remove_all(log / being_built);
  }
  move_node_files(data / moving_in, data);
  rename_durably(data / moving_in, data / in_place);
}

void forget_exchange(const Location& node) { fs::remove_all(fs::path(node.data) / in_place); }

}  // namespace quorate::recovery
