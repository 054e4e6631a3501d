#include "recovery/replay.h"

#include <algorithm>
#include <iterator>

#include "core/codec.h"
#include "node/logged_rows.h"
#include "recovery/accepted.h"
#include "recovery/or_throw.h"
#include "registry/registry.h"
#include "registry/tails.h"
#include "replica/bft/adapter.h"
#include "replica/far/hollow.h"
#include "replica/far/witness_mark.h"
#include "replica/lineage.h"
#include "replica/replica.h"
#include "replica/state_inspection.h"

namespace quorate::recovery {
namespace {

// The protocol only reads its own log here, and nothing that it says is sent.
class NoKeys final : public Keyring {
 public:
  [[nodiscard]] std::vector<NodeId> held() const override { return {}; }
  [[nodiscard]] Bytes sign(NodeId /*as*/, std::string_view /*text*/) const override { return {}; }
  [[nodiscard]] bool verify(NodeId /*by*/, std::string_view /*text*/,
                            const Bytes& /*signature*/) const override {
    return false;
  }
};

replica::GenerationRecord generation_record(const Recovered& log) {
  const auto record = log.records.find(replica::generation_key);
  if (record == log.records.end()) return {};
  const auto decoded = codec::decode<replica::GenerationRecord>(record->second);
  if (!decoded) throw std::runtime_error("the record of its protocol can not be decoded");
  return *decoded;
}

Membership first_members_of(const ReplicaPlace& place) {
  const Membership recorded = generation_record(place.log()).first;
  return recorded.members.empty() ? place.first_members : recorded;
}

// A Byzantine protocol logs its own values or blocks, and only it can turn them into entries. So it is
// started on the log, and tells what it executes. Entries of the generation before may still stand in front.
std::vector<Entry> executed_by_protocol(const LogCopy& copy, std::span<const Records> votes) {
  Recovered log = copy.place.log();
  const SnapshotMeta begins = generation_record(log).begins;
  const auto own =
      std::ranges::find_if(log.log, [&](const Entry& entry) { return entry.index > begins.index; });
  std::vector<Entry> entries;
  if (begins.index > (log.snapshot ? log.snapshot->index : Index())) {
    entries.assign(log.log.begin(), own);
    log.snapshot = begins;
  }
  log.log.erase(log.log.begin(), own);
  std::ranges::move(registry::voted_tail(*copy.protocol, log, votes), std::back_inserter(log.log));

  replicated_log::Settings settings;
  settings.self = copy.place.member;
  settings.initial = first_members_of(copy.place);
  replica::Signing signing;
  signing.keys = std::make_shared<NoKeys>();
  const auto protocol = replica::adapt(copy.protocol->make_byzantine, settings, signing, std::move(log));
  Rng rng(1);
  Env env{Instant(), rng};
  protocol->start(env);
  for (auto& effect : protocol->take()) {
    auto* emit = std::get_if<Emit<replicated_log::Event>>(&effect);
    if (emit == nullptr) continue;
    if (const auto* halt = std::get_if<replicated_log::Halt>(&emit->event))
      throw std::runtime_error(halt->reason);
    if (auto* committed = std::get_if<replicated_log::Committed>(&emit->event))
      std::ranges::move(committed->entries, std::back_inserter(entries));
  }
  return entries;
}

}  // namespace

std::optional<LogCopy> look_at(const ReplicaPlace& place, const std::string& unrecorded, Scratch& scratch) {
  const Recovered& log = place.log();
  const replica::GenerationRecord record = generation_record(log);
  if (record.generation.protocol.contains(replica::witness_mark)) return std::nullopt;
  const auto recorded = replica::recorded_generation(log.records, registry::served(), {});
  if (!recorded && !record.generation.protocol.empty()) throw std::runtime_error(recorded.error());

  LogCopy copy{.place = place, .state = scratch.copy_of(place.directory->state_path(place.state))};
  const auto home = scratch.home(copy.state);
  const auto state = or_throw(replica::Replica::recover_state(*home, log));
  if (replica::is_hollow(*state)) return std::nullopt;
  const replica::AppliedPoint applied = replica::State::read_applied(*state);
  const replica::Generation reached = replica::State::read_generation(*state);

  // A state that was received, or whose log is lost, may be in another generation than the log.
  copy.follows_log = place.directory->damage.empty() && reached.number <= record.generation.number &&
                     !record.generation.protocol.ends_with(replica::bare_mark);
  copy.generation = copy.follows_log ? record.generation.number : reached.number;
  const bool state_tells = !copy.follows_log && !reached.protocol.empty();
  copy.protocol = or_throw(registry::find(state_tells ? reached.protocol
                                          : recorded  ? recorded->protocol
                                                      : unrecorded));
  copy.last = applied.index;
  copy.epoch = applied.epoch;
  if (copy.follows_log && !log.log.empty() && log.log.back().index >= copy.last) {
    copy.last = log.log.back().index;
    copy.epoch = log.log.back().epoch;
  }
  const Witness* witness = copy.protocol->witness;
  if (witness == nullptr || witness->nature().order != witness::Order::log ||
      copy.last <= record.begins.index)
    copy.epoch = {};
  // A first member of a keyspace that was never written to has all there is. Any other has nothing yet.
  if (copy.last.none() && (!copy.follows_log || first_members_of(place).find(place.member) == nullptr))
    return std::nullopt;
  return copy;
}

Replayed replay(const LogCopy& copy, std::unique_ptr<models::Model> model, std::span<const Records> votes,
                std::map<Index, Bytes>& digests, const Scratch& scratch) {
  OpenState opened = scratch.open(copy.state);
  replica::State state(*opened.home, std::move(opened.engine), std::move(model));
  state.assume(first_members_of(copy.place));
  std::vector<Entry> entries;
  std::uint64_t skipped = 0;
  if (copy.follows_log && copy.protocol->make_byzantine) {
    entries = executed_by_protocol(copy, votes);
  } else if (copy.follows_log) {
    entries = copy.place.log().log;
    if (const Witness* witness = copy.protocol->witness) {
      AcceptedEntries accepted = accepted_after(copy.last, votes, *witness);
      skipped = accepted.missing;
      std::ranges::move(accepted.entries, std::back_inserter(entries));
    }
  }
  auto next = entries.begin();
  const auto apply_up_to = [&](Index last) {
    const auto end =
        std::find_if(next, entries.end(), [last](const Entry& entry) { return entry.index > last; });
    or_throw(state.take({std::exchange(next, end), end}));
    // Entries after a change of protocol are void, unless the log already belongs to the new protocol.
    while (!state.idle() && state.generation().number <= copy.generation) {
      models::Pace unlimited;
      (void)state.apply(unlimited, NodeId(), 0);
    }
  };
  for (auto& [index, digest] : digests) {
    apply_up_to(index);
    if (state.applied().index == index) digest = state.model().digest();
  }
  apply_up_to(Index(UINT64_MAX));
  replica::StateInspection inspection(state.model().inspection());
  if (const auto flaw = storage::inspect(state.engine(), inspection))
    throw std::runtime_error("the state is damaged: " + *flaw);
  or_throw(state.engine().flush());
  return {state.applied().index, state.applied().membership, skipped};
}

OpenState replay_stateful(const NodeDirectory& directory, KeyspaceId group, const std::string& state,
                          Scratch& scratch) {
  const Recovered& log = directory.log_of(group);
  OpenState opened = scratch.open(scratch.copy_of(directory.state_path(state)));
  const Index written = node::written_in(*opened.engine);
  if (log.snapshot && written < log.snapshot->index)
    throw std::runtime_error("its state directory was lost or replaced");
  for (const Entry& entry : log.log) {
    if (entry.index <= written) continue;
    const auto changes = node::changes_of(entry);
    if (!changes) throw std::runtime_error("an entry of its log can not be read");
    opened.engine->write(*changes);
  }
  return opened;
}

}  // namespace quorate::recovery
