#include "zookeeper/takeover/data_directory.h"

#include <algorithm>
#include <fstream>
#include <utility>

#include <fmt/format.h>

#include "zookeeper/model/paths.h"
#include "zookeeper/takeover/files.h"
#include "zookeeper/takeover/snapshot.h"
#include "zookeeper/takeover/transaction_log.h"

namespace quorate::server::takeover::zookeeper {

namespace {

namespace fs = std::filesystem;

using Done = std::expected<void, std::string>;

// People name the directory of the configuration, or the one below it with the files.
fs::path files_of(const std::string& directory) {
  std::error_code ignored;
  const fs::path below = fs::path(directory) / "version-2";
  return fs::is_directory(below, ignored) ? below : fs::path(directory);
}

Done check_directories(const fs::path& snapshots, const fs::path& logs) {
  std::error_code error;
  for (const fs::path& directory : {snapshots, logs}) {
    if (fs::directory_iterator(directory, error); error)
      return std::unexpected(directory.string() + ": " + error.message());
  }
  if (!fs::equivalent(snapshots, logs, error)) {
    constexpr const char* advice = ". Check which directory is dataDir, and which is dataLogDir (--log-dir)";
    if (!numbered_files(logs, "snapshot").empty())
      return std::unexpected(logs.string() + ": the directory of the log holds snapshots" + advice);
    if (!numbered_files(snapshots, "log").empty())
      return std::unexpected(snapshots.string() + ": the directory of the snapshots holds a log" + advice);
  }
  const auto files = numbered_files(logs, "log");
  if (files.empty() && numbered_files(snapshots, "snapshot").empty())
    return std::unexpected(snapshots.string() + ": there is no data of ZooKeeper");
  for (const NumberedFile& file : files) {
    if (being_written(file.path))
      return std::unexpected(file.path.string() + ": ZooKeeper still writes this file. Stop ZooKeeper first");
  }
  return {};
}

// The latest one that is whole: a server that dies while it takes one leaves a part. Gives the last zxid that
// the snapshot knows, or nothing if there is no snapshot.
std::expected<std::optional<std::int64_t>, std::string> take_snapshot(const fs::path& directory,
                                                                      const Rules& rules, Past& past) {
  const auto files = numbered_files(directory, "snapshot");
  bool damaged = false;
  for (auto file = files.rbegin(); file != files.rend(); ++file) {
    const auto bytes = read_file(file->path);
    if (!bytes) return std::unexpected(bytes.error());
    const auto whole = unpacked(file->path, *bytes);
    auto snapshot = read_snapshot(whole ? *whole : *bytes, rules.ttl_of_353);
    if (!snapshot) {
      damaged = damaged || ends_like_snapshot(whole ? *whole : *bytes);
      past.remarks.push_back(file->path.string() + ": it is not whole, and was passed over");
      continue;
    }
    for (const auto& [path, node] : snapshot->tree.nodes()) {
      if (node.data && node.data->size() > 2 * rules.max_buffer)
        return std::unexpected(
            fmt::format("{}: the node {} has {} bytes. Set jute.maxbuffer as ZooKeeper had it",
                        file->path.string(), path, node.data->size()));
    }
    past.tree = std::move(snapshot->tree);
    past.snapshot = past.zxid = file->zxid;
    return snapshot->last_zxid;
  }
  if (damaged || (!files.empty() && !rules.trust_empty))
    return std::unexpected(directory.string() + ": none of its snapshots is whole");
  return std::nullopt;
}

// A server by itself has no such files, and an ensemble makes them anew where they are missing.
Done read_epoch(const fs::path& directory, Past& past) {
  const auto number_in = [&](const char* name) -> std::optional<std::int64_t> {
    std::int64_t number = 0;
    return std::ifstream(directory / name) >> number ? std::optional(number) : std::nullopt;
  };
  const auto has = [&](const char* name) {
    std::error_code ignored;
    return fs::exists(directory / name, ignored);
  };
  const auto wrong = [&](const char* name, const std::string& why) {
    return std::unexpected((directory / name).string() + ": " + why +
                           ". ZooKeeper does not start from this directory; leave it out");
  };
  for (const char* name : {"currentEpoch", "acceptedEpoch"}) {
    if (has(name) && !number_in(name)) return wrong(name, "it holds no number");
  }
  const std::int64_t of_zxid = epoch_of(past.zxid);
  past.in_ensemble = has("currentEpoch");
  past.epoch = number_in("currentEpoch").value_or(of_zxid);
  if (past.epoch < of_zxid) {  // it died while it went to a new epoch; 3.4 marks that by updatingEpoch
    if (!has("currentEpoch.tmp") && !has("updatingEpoch"))
      return wrong("currentEpoch", fmt::format("it is older than the transaction {:#x}", past.zxid));
    past.epoch = number_in("currentEpoch.tmp").value_or(of_zxid);
  }
  if (number_in("acceptedEpoch").value_or(past.epoch) < past.epoch)
    return wrong("acceptedEpoch", "it is older than currentEpoch");
  return {};
}

void note_times_of_nodes(Past& past) {
  for (const auto& [path, node] : past.tree.nodes()) {
    if (path == config_path) continue;  // each server sets it by its own clock
    past.times.emplace_back(node.stat.czxid, node.stat.ctime);
    past.times.emplace_back(node.stat.mzxid, node.stat.mtime);
  }
  std::ranges::sort(past.times);
}

}  // namespace

bool Past::contradicts(const Past& other) const {
  return std::ranges::any_of(times, [&](const auto& mine) {
    const auto same =
        std::ranges::equal_range(other.times, mine.first, {}, &decltype(times)::value_type::first);
    return !same.empty() && !std::ranges::binary_search(same, mine);
  });
}

std::expected<Past, std::string> read_data_directory(const std::string& data, const std::string& log,
                                                     const Rules& rules) {
  const fs::path snapshots = files_of(data);
  const fs::path logs = files_of(log);
  if (const auto usable = check_directories(snapshots, logs); !usable) return std::unexpected(usable.error());
  Past past;
  const auto known = take_snapshot(snapshots, rules, past);
  if (!known) return std::unexpected(known.error());
  if (!*known && !rules.trust_empty) {
    return std::unexpected(
        snapshots.string() +
        ": there is a log, and no snapshot. Name the dataDir, and its dataLogDir with "
        "--log-dir. If ZooKeeper 3.4 never took a snapshot, set snapshot.trust.empty=true");
  }
  if (const auto replayed = replay_logs(logs, rules, past); !replayed)
    return std::unexpected(replayed.error());

  const std::int64_t reached = std::max(known->value_or(0), past.tree.highest_zxid());
  if (numbered_files(logs, "log").empty()) {
    past.losses.push_back(logs.string() +
                          ": there is no log of transactions; name dataLogDir with --log-dir");
  } else if (reached > past.zxid) {
    past.losses.push_back(
        fmt::format("{}: the log ends at {:#x}, and the snapshot knows the transaction {:#x}", logs.string(),
                    past.zxid, reached));
  }
  const auto& nodes = past.tree.nodes();
  const auto closed = std::ranges::find_if(nodes, [](const auto& each) { return !each.second.acl; });
  if (closed != nodes.end()) {
    past.losses.push_back(fmt::format("{}: neither snapshot nor log has the access list of {}",
                                      snapshots.string(), closed->first));
  }
  if (const auto read = read_epoch(snapshots, past); !read) return std::unexpected(read.error());
  note_times_of_nodes(past);
  return past;
}

}  // namespace quorate::server::takeover::zookeeper
