#include "cluster/router.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "cluster/witnesses.h"

namespace quorate::cluster {
namespace {

using replica::Failure;

constexpr Duration between_tries = 20ms;

}  // namespace

void carry_out(node::Keyspace& keyspace, Asked ask, replica::Done done) {
  using replicated_log::ReadMode;
  if (ask.kind == Asked::Kind::command) return keyspace.propose(std::move(ask.request), std::move(done));
  auto answer = [&keyspace, request = std::move(ask.request),
                 done = std::move(done)](replica::Outcome<Index> fresh) mutable {
    fresh ? done(keyspace.model().query(request)) : done(std::unexpected(fresh.error()));
  };
  if (ask.kind == Asked::Kind::local_query) return keyspace.read_local(std::move(answer));
  if (ask.kind != Asked::Kind::settled_query)
    return keyspace.read(ask.kind == Asked::Kind::lease_query ? ReadMode::lease : ReadMode::quorum,
                         std::move(answer));
  keyspace.read(ReadMode::quorum,
                [&keyspace, answer = std::move(answer)](replica::Outcome<Index> fresh) mutable {
                  if (!fresh) return answer(fresh);
                  keyspace.when_settled([fresh, answer = std::move(answer)]() mutable { answer(fresh); });
                });
}

void Router::route(Route route, Routed done) {
  if (last_id_ == 0) last_id_ = site_->random() >> 1U;  // an answer to an earlier process must match nothing
  const Instant deadline = site_->now() + route.patience;
  if (!std::exchange(timer_set_, true)) site_->set_timer(Timer::router, between_tries);
  send({std::move(route), std::move(done), deadline});
}

NodeId Router::choose(Open& open) const {
  const KeyspaceRow* row = site_->atlas.keyspace(open.route.keyspace);
  if (row == nullptr || open.route.only_at) return open.route.only_at;
  std::vector<NodeId> nodes;
  for (const Seat& seat : row->seats) {
    if (seat.stage == Stage::voting && !at_a_witness(site_->atlas, seat.id))
      nodes.push_back(site_->atlas.node_of(seat.id));
  }
  // A follower would only pass a command on.
  const NodeId leader = row->seat(row->leads) != nullptr ? site_->atlas.node_of(row->leads) : NodeId();
  const bool command = open.route.kind == Asked::Kind::command;
  const auto rank = [this, leader, command, now = site_->now()](NodeId node) {
    const auto cut = cut_off_.find(node);
    const bool doubted =
        node != site_->self() && (!pulse_->alive(node) || (cut != cut_off_.end() && now < cut->second));
    return std::tuple(doubted, command && node != leader, node != site_->self(), node != leader);
  };
  std::ranges::stable_sort(nodes, {}, rank);
  const auto sure = static_cast<std::size_t>(
      std::ranges::count_if(nodes, [&](NodeId node) { return !std::get<0>(rank(node)); }));
  return nodes.empty() ? NodeId() : nodes[open.tries++ % (sure != 0 ? sure : nodes.size())];
}

void Router::send(Open open) {
  if (site_->atlas.keyspace(open.route.keyspace) == nullptr)
    return open.done(std::unexpected(Failure::invalid), {});
  const NodeId to = open.at = choose(open);
  if (to.none()) return put_off(std::move(open));
  const bool repeatable = open.route.kind != Asked::Kind::command;
  open.again_at = repeatable ? site_->now() + 2 * site_->timeout() : Instant::max();
  Asked ask{++last_id_, open.route.keyspace, open.route.kind, open.route.request};
  open_.emplace(ask.id, std::move(open));
  to == site_->self() ? on(to, std::move(ask)) : site_->send(to, std::move(ask));
}

void Router::put_off(Open open) {
  open.at = {};
  open.again_at = site_->now() + between_tries;
  open_.emplace(++last_id_, std::move(open));
}

// A replica serves while it votes. Before that it may lack the data, and after that it is about to be cut
// off.
void Router::on(NodeId from, Asked ask) {
  replica::Done tell = [this, from, id = ask.id](replica::Outcome<Bytes> outcome) {
    Told told{id, outcome ? std::nullopt : std::optional(outcome.error()),
              std::move(outcome).value_or(Bytes())};
    from == site_->self() ? on(from, std::move(told)) : site_->send(from, std::move(told));
  };
  node::Keyspace* keyspace = site_->replica(ask.keyspace);
  const KeyspaceRow* row = site_->atlas.keyspace(ask.keyspace);
  const Seat* seat = keyspace != nullptr && row != nullptr ? row->seat(keyspace->self()) : nullptr;
  if (seat == nullptr || seat->stage != Stage::voting || ask.keyspace == directory_serial ||
      !site_->config.machine.witness_of.empty())
    return tell(std::unexpected(Failure::no_leader));
  node::Lane& lane = keyspace->lane();
  lane.run([&node = site_->node, id = keyspace->id(), ask = std::move(ask),
            tell = lane.back(std::move(tell))]() mutable {
    node::Keyspace* still = node.find(id);
    still != nullptr ? carry_out(*still, std::move(ask), std::move(tell))
                     : tell(std::unexpected(Failure::no_leader));
  });
}

void Router::on(NodeId from, Told told) {
  const auto found = open_.find(told.id);
  if (found == open_.end() || found->second.at != from) return;
  Open open = std::move(open_.extract(found).mapped());
  if (!told.failure) return open.done(std::move(told.result), from);
  const bool unknown = *told.failure == Failure::timed_out || *told.failure == Failure::stopping;
  if (*told.failure == Failure::no_leader || (unknown && open.route.kind != Asked::Kind::command))
    return put_off(std::move(open));
  open.done(std::unexpected(unknown ? Failure::timed_out : *told.failure), from);
}

void Router::link_lost(NodeId node) {
  cut_off_[node] = site_->now() + 2s;
  for (auto& [id, open] : open_) {
    if (open.at == node)
      (open.route.kind == Asked::Kind::command ? open.deadline : open.again_at) = site_->now();
  }
}

void Router::timer() {
  const Instant now = site_->now();
  std::vector<Open> due;
  for (auto at = open_.begin(); at != open_.end();) {
    if (now < std::min(at->second.deadline, at->second.again_at)) {
      ++at;
    } else {
      due.push_back(std::move(open_.extract(at++).mapped()));
    }
  }
  for (Open& open : due) {
    const bool unknown = open.at && open.route.kind == Asked::Kind::command;
    now < open.deadline ? send(std::move(open))
                        : open.done(std::unexpected(unknown ? Failure::timed_out : Failure::no_leader), {});
  }
  timer_set_ = !open_.empty();
  if (timer_set_) site_->set_timer(Timer::router, between_tries);
}

void Router::close() {
  for (auto& [id, open] : std::exchange(open_, {})) open.done(std::unexpected(Failure::stopping), {});
}

}  // namespace quorate::cluster
