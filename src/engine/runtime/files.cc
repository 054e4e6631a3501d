#include "runtime/files.h"

#include <filesystem>

#include "runtime/holdings.h"
#include "storage/growing_home.h"
#include "storage/posix_disk.h"
#include "storage/rocks_engine.h"
#include "storage/wal_salvage.h"

namespace quorate::runtime {

Files::Told<std::unique_ptr<Files>> Files::open(DataDirectory directory, const NodeConfig& config) {
  std::string log_path = config.log_directory.empty() ? directory.path() + "/log" : config.log_directory;
  auto disk = storage::open_directory(log_path);
  if (!disk) return std::unexpected(disk.error().what);
  const storage::WalConfig log{.segment_bytes = config.segment_bytes,
                               .cluster = config.identity.cluster,
                               .node = config.identity.node};
  return std::make_unique<Files>(std::move(directory), std::move(log_path), std::move(*disk), log);
}

Files::Told<bool> Files::holds_log() { return runtime::holds_log(log_path_); }

Files::Told<std::vector<std::string>> Files::states_held() { return runtime::states_held(state_path({})); }

Files::OfLog<Files::Log> Files::open_log() {
  auto opened = storage::Wal::open(*log_disk_, log_config_);
  if (!opened) return std::unexpected(opened.error());
  log_ = std::move(opened->wal);
  empty_trash();
  return Log{std::move(opened->keyspaces), opened->torn_bytes};
}

Files::OfLog<storage::Wal::Salvage> Files::salvage_log() {
  log_.reset();
  return storage::Wal::salvage(*log_disk_, log_config_);
}

Files::OfLog<storage::Wal::Salvage> Files::abandon_log() { return storage::wal::abandon(*log_disk_); }

Files::OfLog<void> Files::begin_log_anew(const storage::Wal::Salvage& saved, const Beginnings& beginnings) {
  return storage::Wal::begin_anew(*log_disk_, log_config_, saved, beginnings);
}

std::unique_ptr<storage::EngineHome> Files::home(const KeyspaceConfig& keyspace) {
  if (keyspace.seat)
    return std::make_unique<storage::GrowingHome>(state_path(keyspace.state()), keyspace.storage);
  return std::make_unique<storage::RocksHome>(state_path(keyspace.state()), keyspace.storage);
}

// To unlink large files takes long, so the state is moved aside first.
Files::Told<void> Files::erase_state(const std::string& state) {
  const std::string trash = directory_.path() + "/trash";
  std::error_code error;
  if (!std::filesystem::exists(state_path(state), error) && !error) return {};
  std::filesystem::create_directory(trash, error);
  if (!error) std::filesystem::rename(state_path(state), trash + "/" + state, error);
  if (error) return std::unexpected(state_path(state) + " can not be erased: " + error.message());
  empty_trash();
  return {};
}

// Each run waits for the one before it.
void Files::empty_trash() {
  std::error_code error;
  std::vector<std::filesystem::path> all;
  for (std::filesystem::directory_iterator at(directory_.path() + "/trash", error), end; !error && at != end;
       at.increment(error))
    all.push_back(at->path());
  if (all.empty()) return;
  emptying_ = std::async(std::launch::async, [all = std::move(all), before = std::move(emptying_)]() mutable {
    before = {};
    std::error_code ignored;
    for (const auto& path : all) std::filesystem::remove_all(path, ignored);
  });
}

Files::Told<std::string> Files::noted_model(const std::string& keyspace) {
  return runtime::noted_model(state_path(keyspace));
}

bool Files::note_model(const std::string& keyspace, const std::string& model) {
  return runtime::note_model(state_path(keyspace), model);
}

}  // namespace quorate::runtime
