#include "replica/bft/guard.h"

#include <algorithm>
#include <utility>

#include "replica/bft/clock.h"
#include "replica/bft/renewal.h"

namespace quorate::replica {

Guard::Guard(Common& common, Runner& runner, Flushes& flushes, Commands& commands, Reads& reads,
             Snapshots& snapshots)
    : common_(common),
      runner_(runner),
      flushes_(flushes),
      commands_(commands),
      standings_(common),
      lender_(common, snapshots),
      borrower_(common, snapshots.receiver()),
      motions_(common, commands, standings_),
      clock_(std::make_unique<Clock>(common, commands)),
      renewal_(std::make_unique<Renewal>(common, reads, motions_)) {}

Guard::~Guard() = default;

void Guard::begin(const Env& env) {
  common_.wary = common_.lineage.byzantine();
  checkpoints_.clear();
  lacked_ = {};
  behind_ = 0;
  end_told_ = false;
  borrower_.stop();
  shows_kind_ = {};
  lender_.drop_checkpoint();
  const bool repairing = common_.lineage.byzantine() && common_.lineage.forgetful();
  if (repairing) common_.rejoining = true;
  if (std::exchange(repairing_, repairing) != repairing) {
    common_.host.warn(repairing
                          ? "this node has lost its votes. It takes no part until the other members have "
                            "begun a new generation for it, and it has their state"
                          : "this node is repaired, and takes part again");
  }
  if (common_.lineage.forgetful()) common_.host.set_timer(watch_timer, env.now);
  if (!common_.lineage.byzantine()) return;
  // The others may come to stand at different states while they wait for a member that missed the last end.
  // This one they have in common.
  const Index begins = common_.lineage.begins();
  if (common_.state.applied().index >= begins) shows_kind_ = begins;
  if (!begins.none() && common_.state.applied().index == begins) lender_.keep_checkpoint();
  common_.host.set_timer(watch_timer, env.now);
  clock_->begin_round(env);
}

bool Guard::admits(NodeId from, const Frame& frame) const {
  if (!common_.lineage.byzantine()) return true;
  // A message of the next generation is kept for then. Until then anybody can dial in a newcomer's name.
  if (const auto* message = std::get_if<ProtocolFrame>(&frame))
    return message->generation <= common_.lineage.now().number || common_.counts(from);
  if (std::holds_alternative<Standing>(frame) || std::holds_alternative<AskOffer>(frame) ||
      std::holds_alternative<AskRest>(frame) || std::holds_alternative<SnapshotAck>(frame))
    return true;
  if (std::holds_alternative<AskSignature>(frame) || std::holds_alternative<AskRenewal>(frame))
    return common_.membership.find(from) != nullptr;
  if (std::holds_alternative<SignatureTold>(frame) || std::holds_alternative<Charter>(frame) ||
      std::holds_alternative<Present>(frame))
    return common_.counts(from);
  const auto* chunk = std::get_if<SnapshotChunk>(&frame);
  if (common_.wary) return (chunk != nullptr || std::holds_alternative<Offer>(frame)) && common_.counts(from);
  return std::holds_alternative<GenerationBegun>(frame) || std::holds_alternative<Rest>(frame) ||
         (chunk != nullptr && chunk->generation > common_.lineage.now().number);
}

void Guard::on_frame(const Env& env, NodeId from, const Standing& frame) {
  const bool member = common_.counts(from) || common_.membership.find(from) != nullptr;
  if (common_.lineage.byzantine() && member) standings_.hear(env.now, from, frame);
  if (frame.runs < standings_.runs()) standings_.tell(from);
}

std::optional<Charter> Guard::charter() const {
  auto charter = borrower_.charter();
  if (!charter || !common_.wary || common_.generation_is_over() || !common_.state.settled())
    return std::nullopt;
  const Lineage& lineage = common_.lineage;
  const bool may_vote =
      !lineage.forgetful() || (lineage.present() && charter->generation.number > *lineage.present());
  return may_vote && charter->members.votes(common_.config.self) ? charter : std::nullopt;
}

void Guard::condemn_state(const std::string& why) {
  common_.host.await_flush();
  storage::Engine& engine = common_.state.engine();
  engine.put(storage::Table::system, condemned_key, Bytes::copy(why));
  common_.halt(why + (engine.flush() ? ": start this node again, and it repairs itself"
                                     : ": move the state's directory away, and start this node again"));
}

bool Guard::timer(const Env& env, TimerId id) {
  if (id == Lender::timer) lender_.work(env);
  if (id == watch_timer && common_.lineage.forgetful()) {
    common_.host.set_timer(watch_timer, env.now + common_.config.periodic_interval);
    renewal_->ask();
  }
  if (id == watch_timer && common_.lineage.byzantine()) watch(env);
  if (id == Clock::timer && common_.lineage.byzantine()) clock_->read(env);
  return id == Lender::timer || id == watch_timer || id == Clock::timer;
}

// A forgetful node has no use for the state of a generation in which it can not vote.
bool Guard::missed_an_end() const {
  const Lineage& lineage = common_.lineage;
  if (!lineage.forgetful()) return standings_.ended();
  return lineage.present() && standings_.ended(std::max(*lineage.present(), lineage.now().number));
}

void Guard::watch(const Env& env) {
  common_.host.set_timer(watch_timer, env.now + common_.config.periodic_interval);
  standings_.expire(env.now);
  standings_.tell_all();
  report_keys();
  common_.wary = !standings_.trust_is_back();
  // The last commits of a generation are usually on their way when its end is heard of.
  behind_ = missed_an_end() ? behind_ + 1 : 0;
  const bool lacks = behind_ > 2 || lacked_ > common_.committed;
  if (!lacks || !common_.wary || common_.generation_is_over()) return borrower_.stop();
  borrower_.seek(env, std::max(lacked_, common_.committed.next()));
}

void Guard::report_keys() {
  const Council& council = common_.state.council();
  for (const auto& [node, key] : council.keys) common_.host.key_agreed(NodeId(node), key);
  if (!common_.membership.votes(common_.config.self)) return;
  if (keys_reported_at_ > common_.committed) return;  // the last report is under way
  for (const Member& member : common_.membership.members) {
    const auto seen = council.keys_seen.find(member.id.value);
    const bool reported = seen != council.keys_seen.end() && seen->second.contains(common_.config.self.value);
    if (reported || council.keys.contains(member.id.value)) continue;
    std::string key = common_.host.key_of(member.id);
    if (key.empty()) continue;
    commands_.report().keys[member.id.value] = std::move(key);
    keys_reported_at_ = common_.committed.next();
  }
}

void Guard::applied(const Env& env) {
  if (!common_.lineage.byzantine()) return;
  State& state = common_.state;
  clock_->applied(env);
  const Council& council = state.council();
  const Index begins = common_.lineage.begins();
  if (!begins.none() && state.applied().index >= begins) shows_kind_ = begins;
  if (shows_kind_.none() && (council.round != 0 || !council.keys.empty()))
    shows_kind_ = state.applied().index;
  const bool checkpoint = state.take_checkpoint();
  // The last checkpoint stays kept: members that have not reached the end may have no other state in common.
  if (!checkpoint || common_.generation_is_over()) return;
  lender_.keep_checkpoint();
  SnapshotMeta& meta = checkpoints_.emplace_back(state.meta());
  if (meta.digest.empty()) meta.digest = Bytes::literal("none");  // replicas testify to a digest
}

void Guard::pump(Env& env) {
  motions_.pump(env);
  if (!common_.lineage.byzantine()) return;
  const Index applied = common_.state.applied().index;
  Index to_flush = checkpoints_.empty() ? shows_kind_ : checkpoints_.back().index;
  if (lacked_ <= applied) to_flush = std::max(to_flush, lacked_);
  if (common_.generation_is_over()) {
    to_flush = applied;
    const bool durable = flushes_.upto() >= applied;
    if (durable) standings_.end_is_durable(applied);
    if (durable && !std::exchange(end_told_, true)) standings_.tell_all();
  }
  if (to_flush > flushes_.upto()) flushes_.checkpoint();
  if (common_.generation_is_over()) return;
  if (!lacked_.none() && lacked_ <= flushes_.upto())
    runner_.tell(env, replicated_log::SnapshotReceived{{}, {}, {std::exchange(lacked_, {}), {}, {}, {}}});
  tell_checkpoints(env);
}

// The protocol cuts its log behind them. A member that borrows a state needs what follows it, but must not
// hold the log for ever.
void Guard::tell_checkpoints(Env& env) {
  constexpr std::size_t patience = 16;
  if (checkpoints_.empty() || (!lender_.idle() && checkpoints_.size() < patience)) return;
  while (!checkpoints_.empty() && checkpoints_.front().index <= flushes_.upto()) {
    SnapshotMeta durable = std::move(checkpoints_.front());
    checkpoints_.erase(checkpoints_.begin());
    runner_.tell(env, replicated_log::SnapshotAvailable{std::move(durable)});
  }
}

// The protocol orders a checkpoint when its host could not deliver a state.
void Guard::cut_log_soon(Env& env) {
  if (checkpoints_.empty())
    runner_.tell(env, replicated_log::SnapshotDelivered{common_.config.self, {}, false});
}

}  // namespace quorate::replica
