#include "cluster/calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/codec.h"

namespace quorate::cluster {
namespace {

constexpr Duration between_looks = 100ms;

}  // namespace

void Calls::call(Change change, Done done) { begin({site_->random(), std::move(change)}, std::move(done)); }
void Calls::call_again(Change change, Done done) { begin({0, std::move(change)}, std::move(done)); }

// An answer to an earlier process of this node must match no call of this one.
void Calls::begin(const Command& command, Done done) {
  if (last_id_ == 0) last_id_ = site_->random() >> 1U;
  if (open_.empty()) site_->set_timer(Timer::calls, between_looks);
  const std::uint64_t id = ++last_id_;
  send(id, open_.emplace(id, Open{codec::encode(command), std::move(done), site_->now() + time_out})
               .first->second);
}

void Calls::send(std::uint64_t id, Open& open) {
  open.sent_at = site_->now();
  const KeyspaceRow* directory = site_->atlas.keyspace(directory_serial);
  if (directory == nullptr) return;
  std::vector<NodeId> nodes;
  for (const Seat& seat : directory->seats) {
    if (seat.stage != Stage::joining) nodes.push_back(site_->atlas.node_of(seat.id));
  }
  std::ranges::stable_sort(nodes, {}, [this](NodeId node) {
    return std::tuple(pulse_->standing(node), node != answered_, node != site_->self());
  });
  if (nodes.empty()) return;
  const NodeId to = nodes[open.tries++ % nodes.size()];
  to == site_->self() ? on(to, Call{id, open.command}) : site_->send(to, Call{id, open.command});
}

void Calls::on(NodeId from, const Call& call) {
  node::Keyspace* directory = site_->replica(directory_serial);
  if (directory == nullptr) return;
  directory->propose(call.command, [this, from, id = call.id](const replica::Outcome<Bytes>& outcome) {
    if (!outcome) return;
    auto answer = codec::decode<Answer>(*outcome);
    if (!answer) return;
    const Called called{id, *std::move(answer), site_->self()};
    from == site_->self() ? on(called) : site_->send(from, called);
  });
}

void Calls::on(const Called& called) {
  const auto found = open_.find(called.id);
  if (found == open_.end() || found->second.answer || called.answer.version == 0) return;
  found->second.answer = called.answer;
  answered_ = called.by;
  site_->settle_soon();
}

void Calls::finish() {
  std::vector<Open> ended;
  const Instant now = site_->now();
  for (auto at = open_.begin(); at != open_.end();) {
    const Open& open = at->second;
    const bool shown = open.answer && open.answer->version <= site_->atlas.version();
    if (shown || now >= open.deadline) {
      ended.push_back(std::move(open_.extract(at++).mapped()));
    } else {
      ++at;
    }
  }
  for (Open& open : ended) {
    if (!open.answer) {
      open.done(std::unexpected(
          Refusal{false, "the pool's directory has not answered: most of its nodes may be down"}));
    } else if (!open.answer->refusal.empty()) {
      open.done(std::unexpected(Refusal{true, open.answer->refusal}));
    } else if (open.answer->version > site_->atlas.version()) {
      open.done(std::unexpected(Refusal{false, "it is done, but this node does not show it yet"}));
    } else {
      open.done({});
    }
  }
}

void Calls::timer() {
  finish();
  const Duration patience = 2 * site_->timeout();
  for (auto& [id, open] : open_) {
    if (!open.answer && site_->now() - open.sent_at >= patience) send(id, open);
  }
  if (!open_.empty()) site_->set_timer(Timer::calls, between_looks);
}

void Calls::close() {
  for (auto& [id, open] : std::exchange(open_, {}))
    open.done(std::unexpected(Refusal{false, "this node stops"}));
}

}  // namespace quorate::cluster
