// A disk with the real log's files on it, and a state for each keyspace. All of it may go wrong. The drive
// judges each start: finding less than was durable fails the run, unless the disk did what no log can see
// (lies.h).
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "sim/faults/disk_faults.h"
#include "sim/judges/durable_shadow.h"
#include "sim/kernel/drive.h"
#include "storage/memory_disk.h"
#include "storage/memory_engine.h"
#include "storage/wal.h"

namespace quorate::sim {

class FaultyDrive final : public Drive {
 public:
  struct Settings {
    std::uint64_t segment_bytes = 64U << 10U;
    Duration sync_time = 200us;      // mean
    Duration flush_time = 1ms;       // mean
    std::uint32_t reread_every = 1;  // so many-th time that a segment begins or ends, the log is read again
  };
  explicit FaultyDrive(Settings settings);

  // For faults.
  [[nodiscard]] storage::MemoryDisk& disk() { return disk_; }
  [[nodiscard]] DiskFaults& faults() { return faults_; }
  void set_sync_time(Duration mean) override { sync_time_ = mean; }
  void sync_as_usual() override { sync_time_ = settings_.sync_time; }
  void lose_state(const std::string& keyspace);  // while no process runs
  // Some rows can not be read from now on; false if the state has none.
  bool damage_state(const std::string& keyspace, Rng& rng);
  bool read_all();         // of the states; false: not all can be
  void stop_unreadable();  // the process reads such a row, and ends there

  // For whoever starts the machine again.
  [[nodiscard]] bool silent_loss() const { return silent_loss_; }  // it must take no further part
  [[nodiscard]] bool may_refuse();  // whether anything that it did may keep a node from starting
  [[nodiscard]] int refused_again() { return ++refusals_; }

  void mount(Machine& machine) override { machine_ = &machine; }
  void starts() override;
  void recovered() override;
  void crash(Rng& rng, Survival survival) override;
  void append(KeyspaceId group, std::vector<Write> writes) override;
  std::optional<Duration> until_sync(Rng& rng) override;
  std::expected<Duration, std::string> sync(Rng& rng) override;
  [[nodiscard]] storage::Wal::Stats log_stats() const override { return log_->stats(); }
  Duration flush_step(Rng& rng) override;
  Flushed flush(storage::Engine::FlushJob job, Rng& rng) override;
  [[nodiscard]] bool slow() const override { return sync_time_ != settings_.sync_time; }

  Told<bool> holds_log() override;
  Told<std::vector<std::string>> states_held() override;
  OfLog<Log> open_log() override;
  OfLog<storage::Wal::Salvage> salvage_log() override;
  OfLog<storage::Wal::Salvage> abandon_log() override;
  OfLog<void> begin_log_anew(const storage::Wal::Salvage& saved, const Beginnings& beginnings) override;
  std::unique_ptr<storage::EngineHome> home(const node::KeyspaceConfig& keyspace) override;
  Told<std::string> noted_model(const std::string& keyspace) override;
  bool note_model(const std::string& keyspace, const std::string& model) override;
  Told<void> erase_state(const std::string& state) override;

 private:
  struct State {
    storage::MemoryHome home;
    std::string model;
  };
  struct Anew {  // a log that is about to take a damaged one's place, or has
    DurableShadow::Logs contents;
    DurableShadow::Records saved;  // of the damaged one
    std::uint64_t lies = 0;        // Lies::mark() when it was begun
  };

  [[nodiscard]] storage::WalConfig log_config() const;
  void took_place(const DurableShadow::Records& found);
  void read_log_again();
  storage::WalError lost_silently(const std::string& what, bool excused);
  void fail(const char* property, const std::string& what);

  Settings settings_;
  Machine* machine_ = nullptr;
  storage::MemoryDisk disk_;
  DiskFaults faults_;
  DurableShadow shadow_;
  std::map<std::string, State> states_;
  std::optional<Anew> anew_;
  std::unique_ptr<storage::Wal> log_;
  Duration sync_time_;
  std::int64_t quarters_left_ = 0;     // of the sync under way, once its data is safe
  bool renamed_ = false;               // a file of the log: a segment begins, or is given up
  bool looking_ = false;               // at names only: no fault strikes
  std::optional<std::string> damage_;  // why the log was not opened
  std::uint64_t lies_at_start_ = 0;
  std::uint32_t renames_ = 0;
  int refusals_ = 0;
  bool silent_loss_ = false;
};

}  // namespace quorate::sim
