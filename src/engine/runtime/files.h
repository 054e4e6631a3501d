// The Store of a real node: the log's files, and a state for each keyspace, in its data directory.
#pragma once

#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "node/store.h"
#include "runtime/data_directory.h"
#include "runtime/node.h"

namespace quorate::runtime {

class Files final : public node::Store {
 public:
  static Told<std::unique_ptr<Files>> open(DataDirectory directory, const NodeConfig& config);
  Files(DataDirectory directory, std::string log_path, std::unique_ptr<storage::Disk> log_disk,
        storage::WalConfig log_config)
      : directory_(std::move(directory)),
        log_path_(std::move(log_path)),
        log_disk_(std::move(log_disk)),
        log_config_(log_config) {}

  [[nodiscard]] storage::Disk& log_disk() { return *log_disk_; }
  [[nodiscard]] std::unique_ptr<storage::Wal> take_log() { return std::move(log_); }  // that was opened last

  [[nodiscard]] std::string directory() const override { return directory_.path(); }
  [[nodiscard]] std::string log_directory() const override { return log_path_; }
  [[nodiscard]] Told<bool> holds_log() override;
  [[nodiscard]] Told<std::vector<std::string>> states_held() override;
  [[nodiscard]] OfLog<Log> open_log() override;
  [[nodiscard]] OfLog<storage::Wal::Salvage> salvage_log() override;
  [[nodiscard]] OfLog<storage::Wal::Salvage> abandon_log() override;
  [[nodiscard]] OfLog<void> begin_log_anew(const storage::Wal::Salvage& saved,
                                           const Beginnings& beginnings) override;
  [[nodiscard]] std::unique_ptr<storage::EngineHome> home(const KeyspaceConfig& keyspace) override;
  [[nodiscard]] Told<std::string> noted_model(const std::string& keyspace) override;
  [[nodiscard]] bool note_model(const std::string& keyspace, const std::string& model) override;
  [[nodiscard]] Told<void> erase_state(const std::string& state) override;
  [[nodiscard]] Told<void> mark_removed() override { return directory_.mark_removed(); }

 private:
  [[nodiscard]] std::string state_path(const std::string& keyspace) const {
    return directory_.path() + "/state/" + keyspace;
  }
  void empty_trash();

  DataDirectory directory_;
  std::string log_path_;
  std::unique_ptr<storage::Disk> log_disk_;
  storage::WalConfig log_config_;
  std::unique_ptr<storage::Wal> log_;
  std::future<void> emptying_;  // of the trash
};

}  // namespace quorate::runtime
