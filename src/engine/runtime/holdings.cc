#include "runtime/holdings.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "storage/posix_disk.h"
#include "storage/wal_format.h"

namespace quorate::runtime {
namespace {

namespace fs = std::filesystem;
using Holds = std::expected<bool, std::string>;

constexpr std::string_view model_prefix = "model-";

// Whether any entry is wanted, as `wanted` says of each.
template <class Wanted>
Holds any_in(const fs::path& path, Wanted&& wanted) {
  std::error_code error;
  fs::directory_iterator found(path, error);
  for (const fs::directory_iterator end; !error && found != end; found.increment(error)) {
    if (found->path().filename() == "lost+found") continue;  // the file system's own
    if (Holds holds = wanted(found->path()); !holds || *holds) return holds;
  }
  if (!error || error == std::errc::no_such_file_or_directory || error == std::errc::not_a_directory)
    return false;
  return std::unexpected(path.string() + ": " + error.message());
}

}  // namespace

Holds holds_log(const std::string& path) {
  return any_in(path, [](const fs::path& name) -> Holds {
    return storage::wal::parse_segment_name(name.filename().string()).has_value();
  });
}

Holds holds_states(const std::string& path) {
  const auto held = states_held(path);
  if (!held) return std::unexpected(held.error());
  return !held->empty();
}

std::expected<std::vector<std::string>, std::string> states_held(const std::string& path) {
  const auto is_state = [](const fs::path& name) -> Holds {
    return name.filename().string().starts_with("live-");
  };
  std::vector<std::string> found;
  const auto looked = any_in(path, [&](const fs::path& keyspace) -> Holds {
    const Holds holds = any_in(keyspace, is_state);
    if (holds && *holds) found.push_back(keyspace.filename().string());
    return holds ? Holds(false) : holds;
  });
  if (!looked) return std::unexpected(looked.error());
  std::ranges::sort(found);
  return found;
}

std::expected<std::string, std::string> noted_model(const std::string& path) {
  std::string model;
  const auto looked = any_in(path, [&](const fs::path& file) -> Holds {
    const std::string name = file.filename().string();
    if (name.starts_with(model_prefix)) model = name.substr(model_prefix.size());
    return !model.empty();
  });
  if (!looked) return std::unexpected(looked.error());
  return model;
}

bool note_model(const std::string& path, const std::string& model) {
  if (noted_model(path) == model) return true;
  return std::ofstream(fs::path(path) / (std::string(model_prefix) + model)) &&
         storage::sync_directory_at(path);
}

}  // namespace quorate::runtime
