#include "replica/snapshots.h"

#include <algorithm>
#include <utility>

#include "core/id_text.h"

namespace quorate::replica {

namespace rl = replicated_log;

void Snapshots::send(const Env& env, rl::SendSnapshot wanted) {
  if (senders_.contains(wanted.to) || refused_offers_.contains(wanted.to)) return;
  State& state = common_.state;
  if (!state.settled() || state.applied().index < common_.lineage.begins())
    return wanted_.push_back(std::move(wanted));
  send(env, wanted, pin());
}

Snapshots::Pinned Snapshots::pin() {
  State& state = common_.state;
  const std::uint64_t generation = state.generation().number;
  // A received state may be passed on before its protocol runs here.
  const Receipt receipt = State::read_receipt(state.engine());
  Epoch known = receipt.generation == generation ? receipt.known_epoch : Epoch();
  if (generation == common_.lineage.now().number) known = std::max(known, runner_.protocol()->known_epoch());
  return {state.meta(), generation, state.engine().snapshot(), known};
}

void Snapshots::send(const Env& env, const rl::SendSnapshot& wanted, const Pinned& state) {
  if (senders_.contains(wanted.to) || refused_offers_.contains(wanted.to)) return;
  const Config& config = common_.config;
  const bool hollow = common_.witnesses.contains(wanted.to);
  if (config.far.witness && !hollow) {  // it has no state that a full member could use
    refuse_offer(env, {wanted.to, state.meta.index, false});
    return common_.arm_tick(env);
  }
  const std::uint64_t transfer = (config.incarnation << 24U) + next_transfer_++;
  const SnapshotSender::Pace pace{.chunk_bytes = common_.fitting(config.snapshot_chunk_bytes),
                                  .repeat_after = 3 * config.retry_interval,
                                  .repeat_at_least = config.snapshot_timeout / 2,
                                  .queueing = config.retry_interval / 2};
  auto [it, fresh] = senders_.try_emplace(
      wanted.to, transfer, wanted.epoch, state.meta, hollow ? hollowed(*state.rows) : state.rows, pace,
      env.now, hollow ? hollow_.get() : &common_.state.model(), state.generation, state.known_epoch);
  for (auto& chunk : it->second.fill_window(env.now)) common_.send(wanted.to, chunk);
  common_.arm_tick(env);
  ++sent_.begun;
  sent_.at_once += senders_.size();
  sent_.most_at_once = std::max<std::uint64_t>(sent_.most_at_once, senders_.size());
}

void Snapshots::settled(const Env& env) {
  for (auto& wanted : std::exchange(wanted_, {})) send(env, std::move(wanted));
}

void Snapshots::pump(Env& env) {
  for (auto& delivered : std::exchange(abandoned_, {})) runner_.tell(env, delivered);
}

void Snapshots::on_frame(Env& env, NodeId from, const SnapshotAck& frame) {
  auto it = senders_.find(from);
  if (it == senders_.end() || it->second.transfer() != frame.transfer) return;
  SnapshotSender& sender = it->second;
  if (frame.done || frame.refused) {
    const rl::SnapshotDelivered delivered{from, sender.meta().index, frame.done};
    senders_.erase(it);
    if (frame.done) ++sent_.delivered;
    if (frame.refused) {
      refuse_offer(env, delivered);
      return offer_log_cut(env);
    }
    delivered_ = true;
    held_back_ = 0;
    return runner_.tell(env, delivered);
  }
  sender.acknowledged(frame.next, env.now);
  for (auto& chunk : sender.fill_window(env.now)) common_.send(from, chunk);
}

void Snapshots::refuse_offer(const Env& env, const rl::SnapshotDelivered& delivered) {
  refused_offers_.insert_or_assign(delivered.to,
                                   RefusedOffer{delivered, env.now + common_.config.snapshot_timeout / 10});
}

std::optional<std::string> Snapshots::tend(Env& env) {
  std::vector<rl::SnapshotDelivered> given_up;
  std::optional<std::string> flaw;
  for (auto it = senders_.begin(); it != senders_.end();) {
    auto& [to, sender] = *it;
    if (sender.flaw()) {
      flaw = sender.flaw();
      refuse_offer(env, {to, sender.meta().index, false});
      it = senders_.erase(it);
      continue;
    }
    if (env.now - sender.progressed_at() > common_.transfer_patience()) {
      given_up.push_back({to, sender.meta().index, false});
      it = senders_.erase(it);
      continue;
    }
    if (sender.overdue(env.now)) {
      for (auto& chunk : sender.repeat(env.now)) common_.send(to, chunk);
    }
    ++it;
  }
  const bool fewer = flaw || !given_up.empty();
  std::erase_if(refused_offers_, [&](const auto& offer) {
    const bool over = env.now >= offer.second.until;
    if (over) given_up.push_back(offer.second.told_then);
    return over;
  });
  for (auto& delivered : given_up) runner_.tell(env, delivered);
  if (fewer) offer_log_cut(env);
  receiver_.tend(common_.committed, env.now, common_.transfer_patience());
  return flaw;
}

std::optional<rl::Restore> Snapshots::on_frame(Env& env, NodeId from, SnapshotChunk&& frame) {
  const std::uint64_t generation = common_.lineage.now().number;
  // The state may be later than the request to send it.
  const Epoch epoch = std::max(frame.epoch, frame.known_epoch);
  if (frame.meta.index <= common_.committed || frame.generation < generation) {  // nothing in it is new
    common_.send(from, SnapshotAck{.transfer = frame.transfer, .done = true});
    // After a restart the protocol may know less than the state, and ask for entries that the others have
    // cut.
    if (frame.generation == generation && frame.meta.index <= started_at_)
      runner_.tell(env, rl::SnapshotReceived{from, epoch, std::move(frame.meta)});
    return std::nullopt;
  }
  // Its sender takes it for the other kind. A witness that joins knows no members yet, and has sent no
  // sounding.
  if ((frame.format == hollow_format) != common_.config.far.witness) {
    const Station own{.name = common_.config.far.name, .witness = true};
    if (common_.config.far.witness)
      common_.send(from,
                   Sounding{common_.config.incarnation, 0, env.now.time_since_epoch(), std::nullopt, own});
    common_.send(from, SnapshotAck{.transfer = frame.transfer, .refused = true});
    return std::nullopt;
  }
  auto taken = receiver_.chunk(from, frame, env.now);
  if (!taken) {
    common_.halt("receiving a snapshot: " + taken.error());
    return std::nullopt;
  }
  if (!taken->objection.empty())
    common_.host.warn("refused the snapshot that node " + to_hex(from) + " sent: " + taken->objection);
  if (!taken->silent) common_.send(from, taken->ack);
  if (receiver_.active()) common_.arm_tick(env);
  if (!taken->completed) return std::nullopt;
  if (frame.generation > generation) return rl::Restore{std::move(frame.meta)};
  runner_.tell(env, rl::SnapshotReceived{from, epoch, std::move(frame.meta)});
  return std::nullopt;
}

void Snapshots::persisting(const std::vector<Write>& writes) {
  for (const Write& write : writes) {
    const auto* cut = std::get_if<SnapshotTaken>(&write);
    if (cut && cut->meta.index > common_.state.applied().index) receiver_.pin();
  }
}

bool Snapshots::restore(const SnapshotMeta& meta) {
  if (!receiver_.staged() || receiver_.staged()->index != meta.index) {
    common_.halt("asked to restore a snapshot that is not there");
    return false;
  }
  receiver_.close();
  // What is being sent is read from the state that goes away.
  for (auto& [to, sender] : senders_) abandoned_.push_back({to, sender.meta().index, false});
  senders_.clear();
  common_.host.await_flush();
  available_.reset();
  const auto restored = common_.state.restore();
  if (!restored) common_.halt("restoring a snapshot: " + restored.error());
  if (restored) common_.lineage.note_receipt(State::read_receipt(common_.state.engine()));
  return restored.has_value();
}

void Snapshots::durable(Env& env, SnapshotMeta meta) {
  available_ = std::move(meta);
  offer_log_cut(env);
}

// Not while a snapshot is on its way to a node that will want what follows it, nor right behind its arrival,
// or that node would need the next snapshot at once; but a node that never gets done must not hold the log
// up.
void Snapshots::offer_log_cut(Env& env) {
  constexpr int patience = 16;
  if (common_.lineage.byzantine()) available_.reset();  // its log is cut at checkpoints only
  if (!available_ || ((!senders_.empty() || delivered_) && ++held_back_ < patience)) return;
  held_back_ = 0;
  delivered_ = false;
  runner_.tell(env, rl::SnapshotAvailable{*std::exchange(available_, std::nullopt)});
}

}  // namespace quorate::replica
