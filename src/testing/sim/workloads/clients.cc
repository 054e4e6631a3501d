#include "sim/workloads/clients.h"

#include <algorithm>

#include <fmt/format.h>

#include "sim/kernel/draw.h"
#include "sim/workloads/companion.h"

namespace quorate::sim {

namespace {
// A command's id: its place in the history, from 1.
std::uint64_t id_of(std::size_t at) { return at + 1; }
}  // namespace

Clients::Clients(Stage& stage, Rng rng, std::uint32_t count, std::uint32_t keys, Duration think,
                 std::uint32_t most, Pick pick)
    : stage_(&stage),
      keys_(keys),
      think_(think),
      most_(most),
      pick_(std::move(pick)),
      lull_rng_(rng.fork()),
      lulls_(lull_rng_.chance(0.4)) {
  for (std::uint32_t i = 0; i < count; ++i) clients_.push_back({.rng = rng.fork()});
  history_.reserve(most + 64);
  stage.operation = [this](Node& node, std::uint64_t at, bool run) { operate(node, at, run); };
}

void Clients::begin() {
  for (std::uint32_t i = 0; i < clients_.size(); ++i) again(i);
}

void Clients::demand(Node& node) {
  for (const Client& client : clients_) {
    if (client.only == &node && !client.steady) return;
  }
  clients_.push_back({.rng = stage_->rng.fork(), .only = &node});
  again(static_cast<std::uint32_t>(clients_.size() - 1));
}

void Clients::demand_again() {
  for (Client& client : clients_) {
    if (client.only != nullptr && client.done) client.only = nullptr;
  }
}

void Clients::burst(Node& node, unsigned count) {
  for (; count != 0 && issued_ < most_ && node.up() && !node.halted(); --count) {
    clients_.push_back({.rng = stage_->rng.fork(), .once = true});
    issue(static_cast<std::uint32_t>(clients_.size() - 1), node);
  }
}

void Clients::load(Node& node, Duration pause) {
  clients_.push_back({.rng = stage_->rng.fork(), .only = &node, .steady = true, .pause = pause});
  again(static_cast<std::uint32_t>(clients_.size() - 1));
}

bool Clients::met(const Node& node) const {
  return std::ranges::any_of(clients_, [&](const Client& c) { return c.only == &node && c.done; });
}

std::string Clients::unmet(const std::vector<Node*>& nodes) const {
  std::string out;
  for (const Client& client : clients_) {
    if (client.only != nullptr && !client.done && !client.steady &&
        std::ranges::find(nodes, client.only) != nodes.end()) {
      out += fmt::format("{}node {} {}", out.empty() ? "" : ", ", client.only->id().value,
                         client.wrote ? "no read" : "no write");
    }
  }
  return out;
}

void Clients::again(std::uint32_t client) {
  const Duration think = clients_[client].only != nullptr ? clients_[client].pause : think_;
  const Moment at = stage_->now + exponential(clients_[client].rng, think);
  stage_->queue.push(at, {EventKind::client, 0, 0, client, {}, stage_->group});
}

void Clients::wake(std::uint32_t client) {
  Client& c = clients_[client];
  if (c.waiting || c.done || stopped_) return;
  if (c.only == nullptr && issued_ >= most_) return;
  Node* node = c.only != nullptr ? c.only : pick_(c.rng);
  if (node == nullptr || !node->up() || node->halted()) return again(client);
  issue(client, *node);
}

bool Clients::lull() {
  while (lulls_ && stage_->now >= lull_until_) {
    lull_ = !lull_;
    lull_until_ = stage_->now + log_uniform(lull_rng_, 100ms, 800ms);
  }
  return lull_;
}

check::Operation Clients::draw(std::uint32_t client) {
  using check::OpKind;
  Client& c = clients_[client];
  check::Operation op{.client = client};
  op.key = std::string(1, static_cast<char>('a' + c.rng.below(keys_)));
  const double choice = c.rng.unit();
  if (c.only != nullptr) {
    op.kind = c.wrote ? OpKind::get : OpKind::put;
  } else {
    op.kind = choice < 0.4    ? OpKind::get
              : choice < 0.6  ? OpKind::append
              : choice < 0.78 ? OpKind::put
              : choice < 0.94 ? OpKind::cas
                              : OpKind::erase;
  }
  if (c.only == nullptr && lull()) op.kind = OpKind::get;
  if (op.kind == OpKind::append && !stage_->model.appends()) op.kind = OpKind::put;
  const bool asks = op.kind == OpKind::cas || op.kind == OpKind::erase;
  if (asks && !stage_->model.compares()) op.kind = OpKind::put;
  if (op.kind != OpKind::get && op.kind != OpKind::erase)
    op.argument = std::to_string(id_of(history_.size())) + '.' + std::to_string(client) + ';';
  if (op.kind == OpKind::cas && !history_.empty()) {
    // Mostly a value this key was lately seen or given, or the swap would never be made.
    for (std::size_t back = history_.size(), looked = 0; back != 0 && looked < 8; --back, ++looked) {
      const auto& earlier = history_[back - 1];
      if (earlier.key != op.key) continue;
      if (earlier.kind == OpKind::get && earlier.returned) {
        op.expected = earlier.observed;
        break;
      }
      if (earlier.kind == OpKind::put || earlier.kind == OpKind::cas) {
        op.expected = earlier.argument;
        break;
      }
    }
  }
  return op;
}

void Clients::issue(std::uint32_t client, Node& node) {
  const std::size_t at = history_.size();
  history_.push_back(draw(client));
  void_.push_back(false);
  history_[at].invoked = ++position_;
  clients_[client].waiting = true;
  ++open_;
  if (clients_[client].only == nullptr) ++issued_;
  if (stage_->trace != nullptr) {
    Trace::Line(*stage_->trace, stage_->now, "invoke")
        .field("client", client)
        .field("node", node.id().value)
        .field("operation", to_string(history_[at]));
  }
  node.operate(at);
}

void Clients::operate(Node& node, std::size_t at, bool run) {
  const auto client = static_cast<std::uint32_t>(history_[at].client);
  if (!run) return end(client, at, End::unknown);
  history_[at].kind == check::OpKind::get ? read(client, node, at) : write(client, node, at);
  if (!node.up()) return;
  node.gather();
  node.settle();
}

void Clients::write(std::uint32_t client, Node& node, std::size_t at) {
  const Bytes command = stage_->model.command(history_[at], id_of(at));
  const Asked asked{&node, node.now(), stage_->patience.asked(node)};
  auto done = [this, client, at, command, asked](replica::Outcome<Bytes> outcome) {
    if (asked.node->dead()) return end(client, at, End::unknown);
    if (!outcome) {
      if (outcome.error() != replica::Failure::timed_out || !judge_doubt(asked, at))
        judge_patience(asked, at, outcome.error());
      return end(client, at, of(outcome.error()));
    }
    if (stage_->companion != nullptr) stage_->companion->answered(command, *outcome);
    stage_->model.result(*outcome, history_[at]);
    stage_->checks.acknowledged(id_of(at));
    near_.acknowledged(stage_->now, stage_->checks.place_of(id_of(at)).index);
    seen_ = std::max(seen_, asked.node->replica().applied());
    count_owed(asked);
    end(client, at, End::answered);
  };
  node.keyspace().propose(command, std::move(done));
}

void Clients::read(std::uint32_t client, Node& node, std::size_t at) {
  if (stage_->tuning.near_reads && at % 3 == 1 && clients_[client].only == nullptr)
    return read_near(client, node, at);
  const bool lease = clients_[client].rng.chance(stage_->tuning.lease_reads);
  const auto mode = lease ? replicated_log::ReadMode::lease : replicated_log::ReadMode::quorum;
  const Asked asked{&node, node.now(), stage_->patience.asked(node)};
  auto done = [this, client, at, &node, asked](replica::Outcome<Index> outcome) {
    if (!outcome) {
      judge_patience(asked, at, outcome.error());
      return end(client, at, of(outcome.error()));
    }
    stage_->model.answer(node.replica().model().query(stage_->model.query(history_[at])), history_[at]);
    if (node.dead()) return end(client, at, End::unknown);
    history_[at].index = outcome->value;
    seen_ = std::max(seen_, *outcome);
    count_owed(asked);
    end(client, at, End::answered);
  };
  // From that index on a read is linearizable too, so the same judges apply.
  if (reads_at_index(at)) return node.keyspace().read_from(seen_, std::move(done));
  node.keyspace().read(mode, std::move(done));
}

// Such a read is no part of the history that must be linearizable.
void Clients::read_near(std::uint32_t client, Node& node, std::size_t at) {
  Rng& rng = clients_[client].rng;
  history_[at].stale_allowed = true;
  NearJudge::Read read{.node = node.id(), .process = node.process(), .asked = stage_->now};
  // The bound rests on clocks, as leases do.
  if (stage_->tuning.lease_reads > 0 && rng.chance(0.6)) {
    read.stale = rng.between(Duration(0), Duration(80ms));
  } else if (rng.chance(0.5)) {
    read.from = seen_;
  }
  auto done = [this, client, at, &node, read](replica::Outcome<Index> outcome) {
    if (!outcome || node.dead()) return end(client, at, End::nothing);
    if (auto wrong = near_.answered(read, node.replica().applied(), stage_->checks.last_committed()))
      stage_->checks.fail("near reads", *wrong);
    stage_->model.answer(node.replica().model().query(stage_->model.query(history_[at])), history_[at]);
    end(client, at, End::answered);
  };
  if (read.stale) return node.keyspace().read_stale(*read.stale, std::move(done));
  node.keyspace().read_from(read.from, std::move(done));
}

bool Clients::reads_at_index(std::size_t at) const { return stage_->tuning.index_reads && at % 2 == 0; }

// "The outcome is not known" is said only where it is not: never of a command that the node has executed from
// its log; and before the time for it is over only of one that took effect in a state which the node was
// sent: then it is true.
bool Clients::judge_doubt(const Asked& asked, std::size_t at) {
  Node& node = *asked.node;
  const Index place = stage_->checks.place_of(id_of(at)).index;
  const bool executed = !place.none() && place <= node.replica().applied();
  // No protocol announces the state of a later generation, so the checks hear of it only after this answer.
  const auto just_received = [&here = node.replica()] {
    return here.status().flushed == here.applied() &&
           replica::State::read_generation(here.engine()).number > here.generation().number;
  };
  const bool in_state = executed && (place <= stage_->checks.restores(node.id()).last || just_received());
  const Duration waited = node.now() - asked.local;
  if (executed && !in_state)
    stage_->checks.fail("known outcome",
                        fmt::format("node {} says that it does not know what came of a command which it has "
                                    "executed at index {}",
                                    node.id().value, place.value));
  if (!in_state && waited < stage_->tuning.replica.request_timeout)
    stage_->checks.fail("known outcome", fmt::format("node {} gives a command up after {} ms",
                                                     node.id().value, waited.count() / 1'000'000));
  return in_state;
}

// While nothing goes wrong, or only to nodes that are not needed, everything has its answer in time.
void Clients::judge_patience(const Asked& asked, std::size_t at, replica::Failure failure) {
  const bool late = failure == replica::Failure::timed_out || failure == replica::Failure::no_leader;
  if (!late || excused(*asked.node)) return;
  const auto fail = [&](const char* property, const std::string& though) {
    stage_->checks.fail(
        property,
        fmt::format("node {} has no answer after {} ms, and {}: {}", asked.node->id().value,
                    (stage_->now - asked.request.at).count() / 1'000'000, though, to_string(history_[at])));
  };
  if (stage_->calm && asked.request.at > stage_->disturbed)
    return fail("needless time-out", "nothing went wrong");
  const auto circle = stage_->patience.circle(asked.request);
  if (!circle) return;
  std::string spared;
  for (std::uint64_t id = 1; id <= most_nodes; ++id) {
    if ((circle->nodes & check::set_of(NodeId(id))) != 0) spared += fmt::format(" {}", id);
  }
  fail("unexplained time-out", "no fault struck the nodes" + spared);
}

// With or without faults.
bool Clients::excused(const Node& asked) const {
  // A leader that may hold few commands at once refuses others', again and again.
  if (stage_->tuning.replica.max_pending < clients_.size() * 2) return true;
  // Who was removed may not have heard of it, and looks for a leader that no longer hears it.
  const auto& members = stage_->checks.membership();
  return members && members->find(asked.id()) == nullptr;
}

void Clients::count_owed(const Asked& asked) {
  if (excused(*asked.node)) return;
  const auto circle = stage_->patience.circle(asked.request);
  if (circle && circle->under_faults) ++owed_under_faults_;
}

Clients::End Clients::of(replica::Failure failure) {
  switch (failure) {
    case replica::Failure::timed_out:
    case replica::Failure::stopping: return End::unknown;
    default: return End::nothing;
  }
}

void Clients::end(std::uint32_t client, std::size_t at, End how) {
  Client& c = clients_[client];
  c.waiting = false;
  --open_;
  check::Operation& op = history_[at];
  if (how == End::answered) {
    op.returned = ++position_;
    ++acknowledged_;
    if (op.kind != check::OpKind::get || !(reads_at_index(at) || op.stale_allowed)) ++by_quorum_;
    if (c.only != nullptr && !c.steady) {
      if (op.kind == check::OpKind::get) {
        c.done = true;
      }
      c.wrote = true;
    }
  } else if (how == End::nothing) {
    void_[at] = true;
    if (op.kind != check::OpKind::get) stage_->checks.refused(id_of(at));
  } else {
    ++unknown_;
  }
  stage_->kernel.note(at * 4 + static_cast<std::uint64_t>(how));
  if (stage_->trace != nullptr) {
    Trace::Line line(*stage_->trace, stage_->now, "return");
    line.field("client", client);
    line.field("operation", how == End::nothing ? to_string(op) + ", did not happen" : to_string(op));
  }
  if (!clients_[client].once) again(client);
}

check::History Clients::judged() const {
  check::History out;
  out.reserve(history_.size());
  for (std::size_t i = 0; i < history_.size(); ++i) {
    if (void_[i] || history_[i].stale_allowed) continue;
    if (stage_->companion != nullptr && history_[i].kind != check::OpKind::get &&
        stage_->companion->refused(stage_->model.command(history_[i], id_of(i))))
      continue;
    out.push_back(history_[i]);
    if (out.back().kind == check::OpKind::get) continue;
    const auto place = stage_->checks.place_of(id_of(i));
    out.back().index = place.index.value;
    out.back().rank = place.rank;
  }
  return out;
}

}  // namespace quorate::sim
