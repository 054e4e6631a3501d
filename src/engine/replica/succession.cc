// From one generation of the keyspace to the next: docs/adr/0011-generations.md.
#include "replica/far/pilot.h"
#include "replica/replica.h"

namespace quorate::replica {

void Replica::change_protocol(Env& env, const std::string& protocol, GenerationDone done) {
  if (common_.halted) return done(std::unexpected(Failure::stopping));
  const Generation& now = common_.lineage.now();
  if (protocol == now.protocol) {  // this node may have missed a change
    auto fresh = [this, protocol, done = std::move(done)](const Outcome<Index>& outcome) mutable {
      if (!outcome) return done(std::unexpected(outcome.error()));
      if (generation().protocol != protocol) return done(std::unexpected(Failure::change_pending));
      done(generation());
    };
    return read(env, replicated_log::ReadMode::quorum, std::move(fresh));
  }
  const Descriptor* next = common_.lineage.find(protocol);
  if (next == nullptr || next->begin_with == nullptr) return done(std::unexpected(Failure::invalid));
  if (pilot_->needs_tail(env.now)) return done(std::unexpected(Failure::unhealthy));
  if (byzantine()) return guard_.motions().change_protocol(env, protocol, std::move(done));
  Succession succession{now.number, now.protocol, protocol};
  succession.known = common_.state.applied().membership;
  if (succession.known.members.empty()) return done(std::unexpected(Failure::change_pending));
  if (next->make_byzantine) {
    // In the midst of a change, those who leave are not yet among the departed.
    const bool half_done = succession.known.joint() || !succession.known.departing.empty();
    if (half_done || common_.changing || applied() < common_.membership_index)
      return done(std::unexpected(Failure::change_pending));
    succession.departed = common_.state.departed();
    succession.members = common_.membership.members;  // with the same contexts at all (bft/contexts.h)
    if (!guard_.motions().allows(succession.members)) return done(std::unexpected(Failure::invalid));
  }
  auto told = [protocol, done = std::move(done)](Outcome<Bytes> outcome) mutable {
    if (!outcome) return done(std::unexpected(outcome.error()));
    auto result = codec::decode<SuccessionResult>(*outcome);
    if (result && (result->done || result->now.protocol == protocol)) return done(std::move(result->now));
    done(std::unexpected(Failure::change_pending));
  };
  commands_.propose_succession(env, codec::encode(succession), std::move(told));
}

// The state is right behind the entry that ended the generation, or in a later one that another node brought.
void Replica::generation_over(Env& env) {
  State& state = common_.state;
  if (common_.halted || runner_.busy() || !state.settled()) return;
  const SnapshotMeta begins = state.meta();
  state.drop_waiting();
  common_.committed = begins.index;
  if (std::exchange(apply_due_, false)) common_.host.cancel_timer(apply_timer);
  if (byzantine() && !guard_.may_leave()) return;
  const bool durable = flushes_.upto() >= begins.index;
  auto rest = catching_up_.take_rest();
  if (durable || (!rest.empty() && rest.back().index != begins.index)) rest.clear();
  if (!durable && rest.empty() && common_.lineage.last_entry() < begins.index)
    return common_.halt("its log lacks entries that were reported as committed");
  // Who comes late is not to lead: there is a leader by now.
  const bool late = durable || !rest.empty();
  const NodeId first = late && state.successor() == common_.config.self ? NodeId() : state.successor();
  const bool senders_proven = byzantine();
  forget_protocol(env);
  runner_.replace(common_.lineage.begin(state.generation(), begins, durable, std::move(rest), first));
  begin_generation(env, begins.membership, senders_proven);
}

// The others may need this node's vote to come to a state that f + 1 of them can offer.
void Replica::begin_bare(Env& env, Charter charter) {
  if (common_.halted) return;
  common_.state.drop_waiting();
  common_.committed = applied();
  if (std::exchange(apply_due_, false)) common_.host.cancel_timer(apply_timer);
  forget_protocol(env);
  runner_.replace(common_.lineage.begin_bare(std::move(charter.generation), charter.members));
  common_.host.inform("this node votes in the next generation while it waits for a state");
  begin_generation(env, charter.members, true);
}

void Replica::begin_generation(Env& env, const Membership& members, bool senders_proven) {
  if (runner_.protocol() == nullptr) return common_.halt(no_such_protocol());
  const Generation& now = common_.lineage.now();
  common_.host.generation_changed(now);
  for (const auto& member : members.members) {
    if (member.id != common_.config.self) common_.send(member.id, GenerationBegun{now.number});
  }
  guard_.begin(env);
  if (byzantine()) commands_.send_anew();
  runner_.start(env);
  for (auto& early : catching_up_.take_early()) {
    if (byzantine() && !senders_proven) break;
    if (early.frame.generation >= common_.lineage.now().number)
      on_frame(env, early.from, std::move(early.frame));
  }
}

void Replica::forget_protocol(Env& env) {
  runner_.forget();
  commands_.protocol_ended();
  common_.rejoining = false;
  common_.may_end_at = {};
  common_.leader = {};
  common_.host.cancel_timer(model_timer);
  common_.host.leader_changed(common_.leader, common_.epoch);
  changes_.protocol_ended();
  drop_model_command();
  reads_.ask_anew(env);
}

}  // namespace quorate::replica
