// A disk that only takes time, and loses in a crash what it had not acknowledged. It keeps writes as they are
// and has no files, so a run can have many thousands of them. It holds no keyspace.
#pragma once

#include <functional>
#include <stdexcept>
#include <utility>

#include "sim/judges/durable_shadow.h"
#include "sim/kernel/draw.h"
#include "sim/kernel/drive.h"

namespace quorate::sim {

class SoundDrive final : public Drive {
 public:
  explicit SoundDrive(std::function<Duration()> sync_time) : sync_time_(std::move(sync_time)) {}

  void crash(Rng& rng, Survival /*survival*/) override {
    if (const std::size_t open = kept_.in_flight(); open != 0) kept_.synced(rng.below(open + 1));
    kept_.lose_in_flight();
  }
  void append(KeyspaceId group, std::vector<Write> writes) override {
    kept_.submitted(std::move(writes), group);
  }
  std::optional<Duration> until_sync(Rng& /*rng*/) override { return std::nullopt; }
  std::expected<Duration, std::string> sync(Rng& rng) override {
    syncing_ = kept_.in_flight();
    return sync_time_() + (slow() ? around(rng, slower_) : Duration());
  }
  void synced() override { kept_.synced(syncing_); }
  void set_sync_time(Duration mean) override { slower_ = mean; }
  void sync_as_usual() override { slower_ = {}; }
  [[nodiscard]] bool slow() const override { return slower_ != Duration(); }

  Told<bool> holds_log() override { return true; }
  Told<std::vector<std::string>> states_held() override { return {}; }
  OfLog<Log> open_log() override { return Log{kept_.logs()}; }
  OfLog<storage::Wal::Salvage> salvage_log() override { return std::unexpected(never_damaged()); }
  OfLog<void> begin_log_anew(const storage::Wal::Salvage& /*saved*/,
                             const Beginnings& /*beginnings*/) override {
    return std::unexpected(never_damaged());
  }
  std::unique_ptr<storage::EngineHome> home(const node::KeyspaceConfig& /*keyspace*/) override {
    throw std::logic_error("a keyspace needs a FaultyDrive");
  }
  Told<std::string> noted_model(const std::string& /*keyspace*/) override { return {}; }
  Told<void> erase_state(const std::string& /*state*/) override { return {}; }
  bool note_model(const std::string& /*keyspace*/, const std::string& /*model*/) override { return false; }

 private:
  static storage::WalError never_damaged() {
    return {storage::WalError::Kind::contradiction, "this log is never damaged"};
  }

  std::function<Duration()> sync_time_;
  Duration slower_{};
  DurableShadow kept_;
  std::size_t syncing_ = 0;  // groups of writes
};

}  // namespace quorate::sim
