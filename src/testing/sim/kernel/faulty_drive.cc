#include "sim/kernel/faulty_drive.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "sim/kernel/draw.h"
#include "sim/kernel/kernel.h"
#include "storage/wal_format.h"
#include "storage/wal_salvage.h"

namespace quorate::sim {

namespace {

// A state as one process has it. A process that has died changes nothing any more.
class LentHome final : public storage::EngineHome {
 public:
  using Opened = storage::IoResult<std::unique_ptr<storage::Engine>>;
  LentHome(storage::MemoryHome& home, const Machine& machine) : home_(&home), machine_(&machine) {}

  Opened open_live() override { return home_->open_live(); }
  Opened create_staging() override { return home_->create_staging(); }
  Opened open_staging() override { return home_->open_staging(); }
  storage::IoResult<void> promote_staging() override { return home_->promote_staging(); }
  void discard_staging() override { home_->discard_staging(); }
  storage::IoResult<void> set_aside_live() override {
    if (machine_->dead())
      return std::unexpected(storage::IoError{storage::IoErrorKind::failed, "the process died"});
    return home_->set_aside_live();
  }

 private:
  storage::MemoryHome* home_;
  const Machine* machine_;
};

}  // namespace

FaultyDrive::FaultyDrive(Settings settings) : settings_(settings), sync_time_(settings.sync_time) {
  disk_.set_hook([this](const storage::MemoryDisk::Access& access) {
    renamed_ = renamed_ || access.operation == storage::MemoryDisk::Operation::rename;
    return looking_ ? storage::MemoryDisk::Fault() : faults_(access);
  });
}

storage::WalConfig FaultyDrive::log_config() const {
  return {.segment_bytes = settings_.segment_bytes, .cluster = Machine::cluster, .node = machine_->id()};
}

void FaultyDrive::fail(const char* property, const std::string& what) {
  machine_->kernel().verdict.fail(property, fmt::format("node {} {}", machine_->id().value, what));
}

// States.

void FaultyDrive::lose_state(const std::string& keyspace) {
  faults_.lies().told(Lies::Kind::state);
  if (const auto state = states_.find(keyspace); state != states_.end())
    (void)state->second.home.set_aside_live();  // in memory nothing can fail
}

bool FaultyDrive::damage_state(const std::string& keyspace, Rng& rng) {
  const auto state = states_.find(keyspace);
  return state != states_.end() && state->second.home.damage(rng, [this] { stop_unreadable(); });
}

bool FaultyDrive::read_all() {
  bool whole = true;
  for (auto& [name, state] : states_) whole = state.home.read_all() && whole;
  if (!whole) faults_.lies().told(Lies::Kind::state);
  return whole;
}

void FaultyDrive::stop_unreadable() {
  faults_.lies().told(Lies::Kind::state);
  machine_->die("a block of the state can not be read");
}

FaultyDrive::Told<std::vector<std::string>> FaultyDrive::states_held() {
  std::vector<std::string> names;
  names.reserve(states_.size());
  for (const auto& [name, state] : states_) names.push_back(name);
  return names;
}

std::unique_ptr<storage::EngineHome> FaultyDrive::home(const node::KeyspaceConfig& keyspace) {
  return std::make_unique<LentHome>(states_[keyspace.state()].home, *machine_);
}

FaultyDrive::Told<std::string> FaultyDrive::noted_model(const std::string& keyspace) {
  const auto state = states_.find(keyspace);
  return state == states_.end() ? std::string() : state->second.model;
}

bool FaultyDrive::note_model(const std::string& keyspace, const std::string& model) {
  states_[keyspace].model = model;
  return true;
}

FaultyDrive::Told<void> FaultyDrive::erase_state(const std::string& state) {
  if (!machine_->dead()) states_.erase(state);
  return {};
}

Duration FaultyDrive::flush_step(Rng& rng) { return around(rng, settings_.flush_time); }

// The state has a disk access of its own: it may fail, and power may go just before or just behind it.
Drive::Flushed FaultyDrive::flush(storage::Engine::FlushJob job, Rng& rng) {
  using Kind = storage::MemoryDisk::FaultKind;
  const Kind fault = faults_({storage::MemoryDisk::Operation::sync, "state"}).kind;
  const bool cut = fault == Kind::power_cut;
  const auto failed = std::unexpected(
      storage::IoError{storage::IoErrorKind::failed, cut ? "power cut" : "Input/output error"});
  if (cut) machine_->halt("power cut");  // a pool would stop one replica only
  if (fault != Kind::none && !(cut && rng.chance(0.5))) return {false, failed};
  if (auto flushed = job(); !flushed) return {false, std::move(flushed)};
  return cut ? Flushed{true, failed} : Flushed{true, {}};
}

// A start.

void FaultyDrive::starts() {
  faults_.forget();
  Lies& lies = faults_.lies();
  lies_at_start_ = lies.mark();
  lies.starts();
  lies.writes_for(shadow_.newest_sync() + (shadow_.in_flight() == 0 ? 0 : 1));  // the last batch, once more
}

// All that the log needs was read, and it is what it was; but perhaps not on the disk.
void FaultyDrive::recovered() {
  if (!disk_.shows_unwritten()) faults_.lies().forget(lies_at_start_, !disk_.spoiled());
  refusals_ = 0;
}

bool FaultyDrive::may_refuse() {
  const Lies& lies = faults_.lies();
  return faults_.struck() || lies.damaged() || lies.misread_too_often();
}

FaultyDrive::Told<bool> FaultyDrive::holds_log() {
  looking_ = true;
  const auto names = disk_.list();
  looking_ = false;
  if (!names) return std::unexpected(names.error().what);
  return std::ranges::any_of(
      *names, [](const std::string& name) { return storage::wal::parse_segment_name(name).has_value(); });
}

FaultyDrive::OfLog<FaultyDrive::Log> FaultyDrive::open_log() {
  auto opened = storage::Wal::open(disk_, log_config());
  damage_ = opened ? std::nullopt : std::optional(opened.error().what);
  if (!opened) return std::unexpected(opened.error());
  took_place(DurableShadow::records_of(opened->keyspaces));
  anew_.reset();
  if (const auto lost = shadow_.recovered(opened->keyspaces)) {
    const Lies& lies = faults_.lies();
    const auto missed = shadow_.missed();
    const bool torn = opened->torn_bytes != 0;
    const bool excused =
        lies.may_miss_segment() || (missed && lies.may_miss(shadow_.newest_sync(), *missed, torn));
    return std::unexpected(lost_silently("recovered " + *lost, excused));
  }
  log_ = std::move(opened->wal);
  return Log{std::move(opened->keyspaces), opened->torn_bytes};
}

FaultyDrive::OfLog<storage::Wal::Salvage> FaultyDrive::salvage_log() {
  log_.reset();
  const Lies& lies = faults_.lies();
  if (damage_ ? !lies.log_damaged() : !lies.state_lost())
    fail("recovery", "gives up a log that nothing damaged: " + damage_.value_or("it takes a state for lost"));
  auto saved = storage::Wal::salvage(disk_, log_config());
  if (!saved) return saved;
  took_place(saved->records);
  const auto lacking = shadow_.lacking(saved->records);
  if (lacking == 0) return saved;
  // The segment in front of a lost one looks damaged where what it needs is recycled already.
  const bool excused =
      lies.may_miss_segment() || (lacking && lies.may_save_without(shadow_.newest_sync(), *lacking));
  return std::unexpected(lost_silently("saved other records from a damaged log than were durable", excused));
}

FaultyDrive::OfLog<storage::Wal::Salvage> FaultyDrive::abandon_log() { return storage::wal::abandon(disk_); }

FaultyDrive::OfLog<void> FaultyDrive::begin_log_anew(const storage::Wal::Salvage& saved,
                                                     const Beginnings& beginnings) {
  if (machine_->dead()) return std::unexpected(storage::WalError{{}, "the process died"});
  DurableShadow anew;
  for (const auto& [group, writes] : beginnings) anew.submitted(writes, group);
  anew.synced(beginnings.size());
  anew_ = Anew{anew.logs(), saved.records, faults_.lies().mark()};
  return storage::Wal::begin_anew(disk_, log_config(), saved, beginnings);
}

// If these are the records of the new log, that is what must be found from now on.
void FaultyDrive::took_place(const DurableShadow::Records& found) {
  if (!anew_ || !DurableShadow::same(found, DurableShadow::records_of(anew_->contents))) return;
  Anew anew = *std::move(anew_);
  anew_.reset();
  shadow_.reset(anew.contents);
  faults_.lies().forget(anew.lies, !disk_.spoiled());
  for (const auto& [group, tenant] : machine_->tenants()) tenant->log_given_up(anew.saved[group]);
  const auto names = disk_.list();
  if (!names) return;
  for (const auto& name : *names) {  // of the damaged log, which nobody wants to look at here
    if (storage::wal::parse_damaged_name(name)) (void)disk_.remove(name);
  }
}

// A node that forgot what it had answered for is more than protocols promise to survive.
storage::WalError FaultyDrive::lost_silently(const std::string& what, bool excused) {
  silent_loss_ = true;
  if (!excused) fail("recovery", what);
  return {storage::WalError::Kind::io, what};
}

// The running log.

void FaultyDrive::append(KeyspaceId group, std::vector<Write> writes) {
  log_->append(group, writes);
  shadow_.submitted(std::move(writes), group);
}

// Somewhere within the time of a sync the data is safe, and at its end the node is told so.
std::optional<Duration> FaultyDrive::until_sync(Rng& rng) {
  const auto quarters = static_cast<std::int64_t>(rng.below(4));
  quarters_left_ = 4 - quarters;
  return around(rng, sync_time_ * quarters / 4);
}

std::expected<Duration, std::string> FaultyDrive::sync(Rng& rng) {
  faults_.lies().writes_for(shadow_.newest_sync() + 1);
  if (auto synced = log_->sync(); !synced) return std::unexpected("writing the log: " + synced.error().what);
  shadow_.synced(shadow_.in_flight());
  read_log_again();
  return around(rng, sync_time_ * quarters_left_ / 4);
}

// When segments were given up, what is left must still give back all that is durable. A start would tell, and
// hardly ever comes while it does not.
void FaultyDrive::read_log_again() {
  const bool sound =
      !faults_.struck() && !faults_.lies().damaged() && !disk_.spoiled() && !disk_.shows_unwritten();
  if (!std::exchange(renamed_, false) || !sound || ++renames_ % settings_.reread_every != 0) return;
  const auto copy = disk_.clone();
  const auto opened = storage::Wal::open(*copy, log_config());
  DurableShadow shadow = shadow_;
  const auto broken = opened ? shadow.recovered(opened->keyspaces) : opened.error().what;
  if (broken) fail("whole log", "gives up a segment of its log, and would find " + *broken);
}

void FaultyDrive::crash(Rng& rng, Survival survival) {
  log_.reset();
  disk_.crash(rng, survival);
  for (auto& [name, state] : states_) state.home.crash();
}

}  // namespace quorate::sim
