#include "replica/commands.h"

#include <algorithm>
#include <iterator>
#include <map>
#include <utility>

#include "proof/log.h"

namespace quorate::replica {

namespace rl = replicated_log;

namespace {

constexpr std::size_t most_successions = 64;  // that wait
// A follower forwards no more while so much has no outcome. A link drops what its queue has no room for.
constexpr std::size_t most_forwarded_bytes = 16U << 20U;

// Takes those out of `unsent` that must wait for that.
std::vector<std::uint64_t> hold_back(std::vector<std::uint64_t>& unsent, PendingCommands& pending) {
  if (pending.bytes() <= most_forwarded_bytes) return {};
  const auto bytes_of = [&](std::uint64_t number) {
    const auto* slot = pending.find(number);
    return slot != nullptr ? slot->body.size() : 0;
  };
  std::size_t under_way = pending.bytes();
  for (const std::uint64_t number : unsent) under_way -= bytes_of(number);
  auto first = unsent.begin();
  // The oldest always goes: later ones may wait for it at the leader.
  for (; first != unsent.end() && (under_way < most_forwarded_bytes || *first == pending.first()); ++first)
    under_way += bytes_of(*first);
  std::vector<std::uint64_t> held(first, unsent.end());
  unsent.erase(first, unsent.end());
  return held;
}

// A Succession may name all who have left. A member may have come and gone since it was asked for, so the
// leader adds those that it knows of. False: it must wait, since a change of members is not applied yet.
bool note_departures(Command& command, const Common& common) {
  if (proof::is_motion(command.body.view())) return true;
  auto asked = codec::decode<Succession>(command.body);
  if (!asked || !asked->departed) return true;
  if (common.state.applied().index < common.membership_index) return false;
  for (const NodeId node : common.state.departed()) {
    if (std::ranges::count(*asked->departed, node) == 0) asked->departed->push_back(node);
  }
  command.body = codec::encode(*asked);
  return true;
}

// Cuts `commands` into runs of about max_bytes and gives each to `use(span)`; stops when it says so.
template <class Use>
void in_batches(std::span<const Command> commands, std::size_t max_bytes, Use&& use) {
  while (!commands.empty()) {
    std::size_t bytes = 0;
    std::size_t count = 0;
    while (count < commands.size() && bytes < max_bytes) bytes += commands[count++].body.size() + 32;
    if (!use(commands.first(count))) return;
    commands = commands.subspan(count);
  }
}

}  // namespace

void Commands::propose(const Env& env, Bytes command, Done done, std::uint64_t stream) {
  const Config& config = common_.config;
  if (common_.halted) return done(std::unexpected(Failure::stopping));
  const bool full =
      pending_.count() >= config.max_pending || pending_.bytes() + command.size() > config.max_pending_bytes;
  if (full) return done(std::unexpected(Failure::overloaded));
  unsent_.push_back(
      pending_.add(std::move(command), std::move(done), env.now + config.request_timeout, stream));
  common_.arm_tick(env);
}

void Commands::propose_succession(const Env& env, Bytes succession, Done done) {
  const std::uint64_t number =
      pending_.add(std::move(succession), std::move(done), env.now + common_.config.request_timeout);
  pending_.find(number)->succession = true;
  unsent_.push_back(number);
  common_.arm_tick(env);
}

// No more are proposed than is applied and flushed in time: both pile up in memory.
bool Commands::lags() const {
  return flushes_.lag() || common_.state.waiting_bytes() > common_.config.max_pending_bytes / 4;
}

bool Commands::must_wait() const {
  return common_.leader.none() || congested_ || (common_.leads() && lags());
}

// Under a Byzantine protocol each member proposes for itself, and signs. Signatures cost more than commands
// do, so what comes meanwhile waits for the next commit and shares one.
void Commands::pump_signed(Env& env) {
  forwarded_.clear();
  forwarded_bytes_ = 0;
  successions_.clear();
  if (unsent_.empty() && report_.empty()) return;
  if (congested_ || lags() || common_.generation_is_over() ||
      common_.membership.find(common_.config.self) == nullptr)
    return;
  congested_ = true;
  common_.arm_tick(env);
  auto commands = take_unsent(env.now);
  std::erase_if(commands, [this](const Command& command) {
    if (command.body.size() <= longest_signed_command) return false;
    if (auto done = pending_.settle(command.id.number)) (*done)(std::unexpected(Failure::invalid));
    return true;
  });
  propose_batches(env, commands);
  for (Command& command : std::exchange(successions_, {})) {
    if (propose_batch(env, {{command}, common_.config.self})) requeue(command.id.number);
  }
  if (!report_.empty()) propose_batch(env, {});
}

void Commands::pump(Env& env) {
  if (common_.lineage.byzantine()) return pump_signed(env);
  if (unsent_.empty() && forwarded_.empty() && successions_.empty()) return;
  if (must_wait()) return;
  if (!common_.leads() && !forwarded_.empty()) {
    refuse(std::exchange(forwarded_, {}), false);
    forwarded_bytes_ = 0;
  }
  if (!common_.leads()) {
    auto held = hold_back(unsent_, pending_);
    forward_batches(take_unsent(env.now));
    unsent_ = std::move(held);
    return pump_successions(env);
  }
  std::vector<Command> commands = take_unsent(env.now);
  const auto own = static_cast<std::ptrdiff_t>(commands.size());
  std::ranges::move(forwarded_, std::back_inserter(commands));
  forwarded_.clear();
  forwarded_bytes_ = 0;
  if (others_first_) std::ranges::rotate(commands, commands.begin() + own);
  propose_batches(env, commands);
  pump_successions(env);
}

// Each in an entry of its own.
void Commands::pump_successions(Env& env) {
  for (Command& command : std::exchange(successions_, {})) {
    if (common_.leads()) {
      if (!note_departures(command, common_)) {
        successions_.push_back(std::move(command));
        continue;
      }
      if (propose_batch(env, {{command}, common_.config.self})) refuse(std::span(&command, 1), true);
      if (!proof::is_motion(command.body.view())) common_.may_end_at = common_.lineage.last_entry();
    } else if (command.id.origin == common_.config.self) {
      common_.send(common_.leader, Forward{{std::move(command)}, true});
    } else {
      refuse(std::span(&command, 1), false);
    }
  }
}

std::vector<Command> Commands::take_unsent(Instant now) {
  const Config& config = common_.config;
  std::vector<Command> commands;
  commands.reserve(unsent_.size() + forwarded_.size());
  for (const std::uint64_t number : unsent_) {
    auto* slot = pending_.find(number);
    if (!slot) continue;
    slot->queued = false;
    slot->sent = true;
    slot->sent_at = now;
    (slot->succession ? successions_ : commands)
        .push_back({{config.self, config.incarnation, number}, pending_.settled(), slot->body, slot->after});
  }
  unsent_.clear();
  return commands;
}

// Where there is no room for all, own commands and those of others take turns in being first.
void Commands::propose_batches(Env& env, const std::vector<Command>& commands) {
  std::size_t proposed = 0;
  in_batches(commands, common_.fitting(common_.config.max_batch_bytes), [&](std::span<const Command> run) {
    if (propose_batch(env, {{run.begin(), run.end()}})) return false;
    proposed += run.size();
    return true;
  });
  if (proposed == commands.size() || common_.halted) return;
  congested_ = true;
  others_first_ = !others_first_;
  common_.arm_tick(env);  // the way out, also where nothing is pending but what others forwarded
  keep_or_refuse(std::span(commands).subspan(proposed));
}

// Of what others forwarded, one batch waits here: whoever is sent away each time may never come at the right
// moment. The rest goes back, or it would be repeated while it waits, and each repetition be proposed, too.
void Commands::keep_or_refuse(std::span<const Command> commands) {
  std::vector<Command> refused;
  std::size_t bytes = 0;
  for (const Command& command : commands) {
    if (command.id.origin == common_.config.self || bytes >= common_.config.max_batch_bytes) {
      refused.push_back(command);
      continue;
    }
    bytes += command.body.size() + 32;
    forwarded_bytes_ += command.body.size();
    forwarded_.push_back(command);
  }
  refuse(refused, true);
}

std::optional<rl::Refused> Commands::propose_batch(Env& env, const CommandBatch& batch) {
  const std::uint64_t id = common_.new_id();
  std::size_t bytes = 0;
  for (const Command& command : batch.commands) bytes += command.body.size();
  common_.host.handling(bytes);
  std::vector<Bytes> payloads;
  payloads.push_back(codec::encode(batch));
  if (common_.lineage.byzantine())
    payloads[0] = codec::encode(SignedEntry{common_.config.self, std::exchange(report_, {}), payloads[0]});
  return runner_.ask(env, id, rl::Propose{id, std::move(payloads)});
}

void Commands::forward_batches(const std::vector<Command>& commands) {
  in_batches(commands, common_.fitting(common_.config.max_batch_bytes), [&](std::span<const Command> run) {
    common_.send(common_.leader, Forward{{run.begin(), run.end()}});
    return true;
  });
}

// Own commands wait for the next chance; those of other nodes go back to where they came from.
void Commands::refuse(std::span<const Command> commands, bool busy) {
  std::map<NodeId, ForwardRefused> refusals;
  for (const Command& command : commands) {
    if (command.id.origin == common_.config.self) {
      requeue(command.id.number);
    } else {
      refusals[command.id.origin].ids.push_back(command.id);
    }
  }
  for (auto& [origin, refusal] : refusals) {
    refusal.leader = common_.leader;
    refusal.busy = busy;
    common_.send(origin, refusal);
  }
}

void Commands::requeue(std::uint64_t number) {
  auto* slot = pending_.find(number);
  if (!slot || slot->queued) return;
  slot->queued = true;
  unsent_.push_back(number);
}

// It may or may not have what was sent to the old one. Sending it again is safe: a command that reaches the
// log twice is executed once.
void Commands::send_anew() {
  for (std::uint64_t number = pending_.first(); number < pending_.end(); ++number) {
    if (auto* slot = pending_.find(number)) slot->repeats = 0;
    requeue(number);
  }
  std::ranges::sort(unsent_);
}

void Commands::executed(std::vector<State::Executed> commands) {
  for (auto& command : commands) {
    common_.leaf = command.leaf;
    if (auto done = pending_.settle(command.number)) (*done)(std::move(command.result));
  }
}

void Commands::give_up(std::uint64_t number) {
  if (auto done = pending_.settle(number)) (*done)(std::unexpected(Failure::timed_out));
}

void Commands::restored() {
  const Sessions& sessions = common_.state.sessions();
  const auto session = sessions.by_node.find(common_.config.self.value);
  if (session == sessions.by_node.end() || session->second.incarnation != common_.config.incarnation) return;
  for (std::uint64_t number = pending_.first(), end = pending_.end(); number < end; ++number) {
    if (!session->second.executed_already(number)) continue;
    give_up(number);
  }
}

void Commands::on_frame(Forward&& frame) {
  // Nobody's: there is no session for it, and nobody to refuse it to.
  std::erase_if(frame.commands, [](const Command& command) { return command.id.origin.none(); });
  if (frame.succession) {
    if (frame.commands.size() == 1 && successions_.size() < most_successions)
      successions_.push_back(std::move(frame.commands.front()));
    return;
  }
  const Config& config = common_.config;
  std::size_t bytes = forwarded_bytes_;
  for (const Command& command : frame.commands) bytes += command.body.size();
  const bool full =
      forwarded_.size() + frame.commands.size() > config.max_pending || bytes > config.max_pending_bytes;
  if (full) return refuse(frame.commands, true);
  forwarded_bytes_ = bytes;
  std::ranges::move(frame.commands, std::back_inserter(forwarded_));
}

void Commands::on_frame(const Env& env, const ForwardRefused& frame) {
  const Config& config = common_.config;
  for (const RequestId& id : frame.ids) {
    if (id.origin != config.self || id.incarnation != config.incarnation) continue;
    auto* slot = pending_.find(id.number);
    if (!slot) continue;
    slot->repeats = 0;
    // Not at once: two nodes that take each other for the leader would play ball with it. And a leader that
    // has too much to do is spared for longer.
    if (!frame.busy) slot->sent_at = env.now - config.request_timeout;
  }
}

void Commands::expire(const Env& env) {
  congested_ = false;
  for (std::uint64_t number = pending_.first(); number < pending_.end(); ++number) {
    auto* slot = pending_.find(number);
    if (!slot) continue;
    if (slot->deadline > env.now) break;  // deadlines grow with the numbers
    const bool held_back = !common_.leader.none() && !common_.leads() && !common_.lineage.byzantine();
    const Failure failure = slot->sent  ? Failure::timed_out
                            : held_back ? Failure::overloaded
                                        : Failure::no_leader;
    (*pending_.settle(number))(std::unexpected(failure));
  }
  // What a trusted leader proposed stays in its log, in order, until leadership changes.
  if (common_.leads() && !common_.lineage.byzantine()) return;
  // At growing intervals: each repetition is one more entry in the log, and a cluster that takes longer than
  // the interval must not be kept busy with repetitions.
  constexpr unsigned most_doublings = 3;
  for (std::uint64_t number = pending_.first(); number < pending_.end(); ++number) {
    auto* slot = pending_.find(number);
    if (!slot || !slot->sent || slot->queued) continue;
    const auto intervals = static_cast<unsigned>(5 + (slot->body.size() >> 21U));  // a large one takes longer
    const Duration wait =
        common_.config.retry_interval * (intervals << std::min(slot->repeats, most_doublings));
    if (env.now - slot->sent_at < wait) continue;
    ++slot->repeats;
    requeue(number);
  }
  std::ranges::sort(unsent_);
}

bool Commands::adds_up() const {
  return (pending_.count() != 0 || pending_.bytes() == 0) && (!forwarded_.empty() || forwarded_bytes_ == 0);
}

void Commands::close() {
  for (std::uint64_t number = pending_.first(), end = pending_.end(); number < end; ++number) {
    if (auto done = pending_.settle(number)) (*done)(std::unexpected(Failure::stopping));
  }
}

}  // namespace quorate::replica
