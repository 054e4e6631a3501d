#include "replica/bft/guard.h"

#include <algorithm>
#include <utility>

#include "models/log_time.h"

namespace quorate::replica {

void Guard::begin(const Env& env) {
  common_.wary = common_.lineage.byzantine();
  checkpoints_.clear();
  lacked_ = {};
  behind_ = 0;
  end_told_ = false;
  borrower_.stop();
  lender_.drop_checkpoint();
  if (!common_.lineage.byzantine()) return;
  // The others may come to stand at different states while they wait for a member that missed the last end.
  // This one they have in common.
  const Index begins = common_.lineage.begins();
  if (!begins.none() && common_.state.applied().index == begins) lender_.keep_checkpoint();
  common_.host.set_timer(watch_timer, env.now);
  begin_round(env);
}

bool Guard::admits(NodeId from, const Frame& frame) const {
  if (!common_.lineage.byzantine()) return true;
  // A message of the next generation is kept for then. Until then anybody can dial in a newcomer's name.
  if (const auto* message = std::get_if<ProtocolFrame>(&frame))
    return message->generation <= common_.lineage.now().number || common_.counts(from);
  if (std::holds_alternative<Standing>(frame) || std::holds_alternative<AskOffer>(frame) ||
      std::holds_alternative<AskRest>(frame) || std::holds_alternative<SnapshotAck>(frame))
    return true;
  if (std::holds_alternative<AskSignature>(frame) || std::holds_alternative<SignatureTold>(frame))
    return common_.counts(from);
  const auto* chunk = std::get_if<SnapshotChunk>(&frame);
  if (common_.wary) return (chunk != nullptr || std::holds_alternative<Offer>(frame)) && common_.counts(from);
  return std::holds_alternative<GenerationBegun>(frame) || std::holds_alternative<Rest>(frame) ||
         (chunk != nullptr && chunk->generation > common_.lineage.now().number);
}

void Guard::on_frame(const Env& env, NodeId from, const Standing& frame) {
  if (common_.lineage.byzantine() && common_.counts(from)) standings_.hear(env.now, from, frame);
  if (frame.runs < common_.lineage.now().number) standings_.tell(from);
}

bool Guard::timer(const Env& env, TimerId id) {
  if (id == Lender::timer) lender_.work(env);
  if (id == watch_timer && common_.lineage.byzantine()) watch(env);
  if (id == clock_timer && common_.lineage.byzantine()) read_clock(env);
  return id == Lender::timer || id == watch_timer || id == clock_timer;
}

void Guard::watch(const Env& env) {
  common_.host.set_timer(watch_timer, env.now + common_.config.periodic_interval);
  standings_.expire(env.now);
  standings_.tell_all();
  report_keys();
  common_.wary = !standings_.trust_is_back();
  // The last commits of a generation are usually on their way when its end is heard of.
  behind_ = standings_.ended() ? behind_ + 1 : 0;
  const bool lacks = behind_ > 2 || lacked_ > common_.committed;
  if (!lacks || !common_.wary || common_.generation_is_over()) return borrower_.stop();
  borrower_.seek(env, std::max(lacked_, common_.committed.next()));
}

void Guard::report_keys() {
  const Council& council = common_.state.council();
  for (const auto& [node, key] : council.keys) common_.host.key_agreed(NodeId(node), key);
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

void Guard::begin_round(const Env& env) {
  round_ = common_.state.council().round;
  round_began_ = env.now;
  common_.host.set_timer(clock_timer, env.now + common_.config.periodic_interval);
}

// Every voter asks its model, not the leader alone. The model is told the council's time with each command.
void Guard::read_clock(const Env& env) {
  const Config& config = common_.config;
  common_.host.set_timer(clock_timer, env.now + config.periodic_interval);
  if (reading_) return;
  // A round costs each member several syncs. While nothing is due, it lasts as long as a round can count.
  const Duration elapsed = env.now - round_began_;
  if (elapsed + config.periodic_interval <= common_.state.model().may_rest() &&
      elapsed + config.periodic_interval / 2 < models::longest_tick)
    return;
  auto command =
      common_.state.model().periodic({config.self, config.incarnation, env.now.time_since_epoch()});
  if (!command) return;
  reading_ = true;
  commands_.report().reading = Reading{round_, elapsed};
  commands_.propose(env, std::move(*command), [this](const Outcome<Bytes>&) { reading_ = false; }, 0);
}

void Guard::applied(const Env& env) {
  if (!common_.lineage.byzantine()) return;
  State& state = common_.state;
  if (state.council().round != round_) begin_round(env);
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
  Index to_flush = checkpoints_.empty() ? Index() : checkpoints_.back().index;
  if (lacked_ <= applied) to_flush = std::max(to_flush, lacked_);
  if (common_.generation_is_over()) {
    to_flush = applied;
    if (!std::exchange(end_told_, true)) standings_.tell_all();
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
