#include "sim/judges/checks.h"

#include "core/codec.h"
#include "quorum/quorum.h"
#include "replica/generation.h"
#include "replica/messages.h"
#include "sim/faults/frame_kind.h"

namespace quorate::sim {

// A vote that nobody has seconded yet still stands.
bool in_doubt(replica::Failure failure) {
  return failure == replica::Failure::timed_out || failure == replica::Failure::stopping ||
         failure == replica::Failure::unseconded;
}

Checks::Checks(const WorkloadModel* model, const Descriptor& first, std::span<const Descriptor> later)
    : model_(model),
      later_(later),
      protocol_(first.name),
      changes_(judges_.emplace_back(first, Index(), verdict_).copies()),
      successions_(std::string(first.name)) {}

void Checks::founded(const Membership& initial) {
  initial_ = initial;
  snapshots_.changed(Index(), initial);
  removal_.committed(Index(), initial);
  (void)changes_.committed(Index(), Epoch(), initial);
}

void Checks::started(NodeId node, const Recovered& recovered, Index applied) {
  if (lies(node)) return;
  states_[node] = applied;
  safety_.position(node, recovered.snapshot ? recovered.snapshot->index : Index());
}

void Checks::runs(NodeId node, std::uint64_t generation, const Recovered& recovered,
                  const Membership& initial) {
  if (lies(node)) return;
  if (generation >= judges_.size()) {
    return fail("generations", "node " + to_string(node) + " begins generation " +
                                   std::to_string(generation) + ", and the one before it has not ended");
  }
  generations_[node] = generation;
  judges_[generation].started(node, recovered, initial);
}

// The records tell the generation: a node may have gone on to a later one, and written nothing there.
void Checks::damaged(NodeId node, const std::map<RecordKey, Bytes>& records) {
  if (lies(node)) return;
  snapshots_.log_given_up();
  std::uint64_t generation = 0;
  if (const auto found = records.find(replica::generation_key); found != records.end()) {
    if (const auto record = codec::decode<replica::GenerationRecord>(found->second))
      generation = record->generation.number;
  }
  judges_.at(generation).damaged(node, records);
  if (!records.empty() && !judges_.at(generation).byzantine()) return;
  for (ProtocolJudge& judge : judges_) judge.forgot(node);
}

void Checks::lost(NodeId node) {
  lost_.insert(node);
  for (ProtocolJudge& judge : judges_) judge.lost(node);
}

void Checks::wrote(NodeId node, Ticket ticket, const std::vector<Write>& writes) {
  if (lies(node)) return;
  judge_cut(node, writes);
  judges_[generation_of(node)].wrote(node, ticket, writes);
}

// A generation counts its own epochs, and acceptors may have one value under several ballots.
bool Checks::one_epoch() const {
  return ends_.empty() && last_judge().witness().nature().order == witness::Order::log;
}

// Some protocols take the epoch from their log instead, so a wrong one would reach no record.
void Checks::offers(NodeId node, const SnapshotMeta& state) {
  if (!lies(node) && one_epoch()) take("snapshot record", snapshots_.epoch_of(node, state));
}

// The log keeps everything behind the newest state that is durable. Else the node could not start again from
// here, until it has flushed more.
void Checks::judge_cut(NodeId node, const std::vector<Write>& writes) {
  for (const Write& write : writes) {
    const auto* cut = std::get_if<SnapshotTaken>(&write);
    if (cut == nullptr) continue;
    take("snapshot record", snapshots_.recorded(node, cut->meta, one_epoch()));
    if (cut->meta.index > states_[node])
      fail("whole log", "node " + to_string(node) + " cuts its log behind " + to_string(cut->meta.index) +
                            ", and only up to " + to_string(states_[node]) + " its state is durable");
  }
}

void Checks::sends(NodeId node, NodeId to, const Bytes& frame) {
  if (lies(node)) return;
  if (const Bytes message = protocol_message(frame); !message.empty())
    judges_[generation_of(node)].sends(node, to, message);
}

void Checks::durable(NodeId node, Ticket upto) {
  if (!lies(node)) judges_[generation_of(node)].durable(node, upto);
}

// What stands behind the end of its generation is void.
void Checks::committed(NodeId node, const std::vector<Entry>& entries) {
  if (lies(node)) return;
  const std::uint64_t generation = generation_of(node);
  for (const Entry& entry : entries) {
    if (generation < ends_.size() && entry.index > ends_[generation]) break;
    const bool first = !safety_.known(entry.index);
    take("state machine safety", safety_.committed(node, entry.index, check::fingerprint(entry)));
    if (first) first_committed(entry);
  }
  judges_[generation].committed(node, entries);
}

// Where members may lie, f + 1 voters must have asked for the same last. Who was removed does not come back.
bool Checks::carried(const replica::Command& command, const replica::Succession& asked) {
  for (const NodeId former : removal_.former()) {
    if (std::ranges::find(asked.members, former, &Member::id) != asked.members.end()) return false;
  }
  const Membership& members = membership_ ? *membership_ : initial_;
  if (!members.votes(command.id.origin)) return false;
  motions_[command.id.origin] = command.body;
  const auto votes = std::ranges::count(motions_, command.body, &std::pair<const NodeId, Bytes>::second);
  if (std::cmp_less_equal(votes, quorum::byzantine_faults(members.voters().size()))) return false;
  motions_.clear();
  council_.adjourn(members);
  return true;
}

// It counts as replica::State::succeed() says.
void Checks::succeed(const replica::Command& command, const Entry& entry) {
  const auto asked = codec::decode<replica::Succession>(command.body);
  Membership members = membership_ ? *membership_ : initial_;
  if (!asked || asked->ends != ends_.size() || members.joint()) return;
  const bool keeps_members = asked->members.empty() || same_members(asked->members, members.members);
  if (!(last_judge().byzantine() ? carried(command, *asked) : keeps_members)) return;
  const auto next = std::ranges::find(later_, asked->to, &Descriptor::name);
  if (next == later_.end()) return fail("generations", "the run has no protocol \"" + asked->to + "\"");
  ends_.push_back(entry.index);
  if (last_judge().byzantine() && !asked->members.empty()) {
    successions_.renewed();
    members = {replica::members_named(*asked), {}, {}};
    changed(entry, members);
  } else if (!from_within_) {
    take("change of protocol", successions_.begun(command.id.origin, asked->to));
  }
  protocol_ = next->name;
  ProtocolJudge& judge = judges_.emplace_back(*next, entry.index, verdict_);
  take("changes", changes_.next_generation(judge.copies()));
  // Who has not come here yet may do so at any time, and vote with an empty log.
  const Recovered empty{{}, SnapshotMeta{entry.index, entry.epoch, members, {}}, {}};
  for (const Member& member : members.members) {
    if (!lost_.contains(member.id)) judge.started(member.id, empty, members);
  }
}

void Checks::changed(const Entry& entry, Membership membership) {
  removal_.committed(entry.index, membership);
  snapshots_.changed(entry.index, membership);
  if (!from_within_) take("changes", changes_.committed(entry.index, entry.epoch, membership));
  if (entry.index <= membership_index_) return;
  membership_index_ = entry.index;
  membership_ = std::move(membership);
}

Bytes Checks::open_signed(const Entry& entry) {
  const auto opened = codec::decode<replica::SignedEntry>(entry.payload);
  if (!opened) return {};
  council_.hear(opened->signer, {opened->report.reading, {}}, membership_ ? *membership_ : initial_);
  return opened->batch;
}

void Checks::first_committed(const Entry& entry) {
  snapshots_.committed(entry);
  if (entry.kind == EntryKind::membership) {
    if (auto membership = codec::decode<Membership>(entry.payload)) changed(entry, std::move(*membership));
  }
  if (entry.kind != EntryKind::payload) return;
  const bool is_signed = last_judge().byzantine();
  auto batch = codec::decode<replica::CommandBatch>(is_signed ? open_signed(entry) : entry.payload);
  if (!batch) return;
  if (!batch->successor.none() && !batch->commands.empty()) {
    if (admission_.admit(batch->commands.back())) succeed(batch->commands.back(), entry);
    batch->commands.pop_back();
  }
  for (const auto& command : batch->commands) {
    if (!admission_.admit(command)) continue;
    if (companion_ != nullptr) companion_->committed(command, entry.index);
    if (log_judge_ != nullptr) log_judge_->executed(entry.index, command.body);
    const std::uint64_t id = model_ != nullptr ? model_->id_of(command.body) : 0;
    if (id != 0 && is_signed) ++signed_commands_;
    if (id != 0) take("refused means not done", durability_.committed(id, entry.index));
  }
}

void Checks::leads(NodeId node, Epoch epoch) {
  if (!lies(node)) judges_[generation_of(node)].leads(node, epoch);
}

void Checks::handed_over(NodeId by, NodeId to, Epoch epoch) {
  judges_[generation_of(by)].handed_over(to, epoch);
}

std::size_t Checks::epochs() const {
  std::size_t sum = 0;
  for (const ProtocolJudge& judge : judges_) sum += judge.epochs();
  return sum;
}

// A protocol whose generation is over answers at its end or behind it. Its host then asks the next one.
Index Checks::fresh_from(NodeId node) const {
  const ProtocolJudge& judge = judge_of(node);
  if (judge.witness().nature().reads_take_slots) return judge.last_committed().next();
  return std::max(judge.last_committed(), &judge == &judges_.back() ? changes_.last_told() : Index());
}

void Checks::change_ended(std::size_t number, const replica::Outcome<Bytes>& outcome) {
  if (outcome) return take("changes", changes_.done(number));
  if (!in_doubt(outcome.error())) take("changes", changes_.refused(number));
}

void Checks::succession_ended(std::size_t number, const replica::Outcome<replica::Generation>& outcome) {
  if (outcome) return take("change of protocol", successions_.done(number, outcome->number));
  if (!in_doubt(outcome.error())) take("change of protocol", successions_.refused(number));
}

void Checks::applied(NodeId node, Index index, const Bytes& digest, const Bytes& sessions) {
  if (lies(node)) return;
  take("digest agreement", digests_.state(node, index, digest));
  take("equal sessions", sessions_.state(node, index, sessions));
}

void Checks::acknowledged(std::uint64_t command) { take("durability", durability_.acknowledged(command)); }
void Checks::refused(std::uint64_t command) { take("refused means not done", durability_.refused(command)); }
void Checks::final_state(NodeId node, Index applied) {
  if (lies(node)) return;
  take("durability", durability_.final_state(node, applied));
}

}  // namespace quorate::sim
