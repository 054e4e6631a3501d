#include "redis/ring/peers.h"

#include <algorithm>
#include <string>
#include <utility>

#include "core/codec.h"
#include "node/node.h"

namespace quorate::eventual {
namespace {

using dissemination::Standing;

constexpr auto first_gossip_timer = static_cast<std::uint64_t>(Timer::first_of_gossip);
constexpr const char* load_key = "load";

// By a quarter, and by more than `noise`.
template <class T>
bool differs_much(T a, T b, T noise) {
  return std::max(a, b) - std::min(a, b) > std::max<T>(noise, std::min(a, b) / 4);
}

}  // namespace

void Peers::follow_charter() {
  const Charter& charter = site_->charter;
  std::erase_if(peers_, [&](const auto& each) { return !charter.has(each.first); });
  for (const NodeId id : charter.members) {
    // The gossip takes those that it begins with for alive, and says so if they are not.
    const Peer at_first{site_->now(), gossip_ ? Standing::suspect : Standing::alive};
    if (id != site_->self && peers_.try_emplace(id, at_first).second)
      step(Ask<dissemination::Request>{dissemination::Meet{id}});
  }
  if (gossip_ || !charter.has(site_->self)) return;
  dissemination::Settings settings{.self = site_->self,
                                   .members = charter.members,
                                   .round_trip = site_->settings.patience / 10,
                                   .options = {{"even_traffic", "true"}},
                                   .admits = [site = site_](NodeId id) { return site->charter.has(id); }};
  std::ranges::sort(settings.members);
  gossip_ = site_->settings.gossip(settings, {});
  Env env = site_->node.io().env();
  gossip_->start(env);
  counted_at_ = env.now;
  step(Ask<dissemination::Request>{dissemination::Publish{Bytes::literal(load_key), codec::encode(load_)}});
}

void Peers::heard(const Status& status) {
  Peer& peer = peers_.at(status.member);
  peer.heard = site_->now();
  peer.silent = false;
  peer.status = status;
}

void Peers::timer(TimerId id) { step(TimerFired{TimerId(id.value - first_gossip_timer)}); }

// Gossip of membership keeps nothing on disk.
void Peers::step(dissemination::Protocol::In&& input) {
  if (!gossip_) return;
  node::Io& io = site_->node.io();
  Env env = io.env();
  gossip_->step(env, std::move(input));
  for (auto& effect : gossip_->take()) {
    if (auto* send = std::get_if<Send<Bytes>>(&effect)) {
      site_->send(send->to, Gossip{std::move(send->message)});
    } else if (const auto* set = std::get_if<SetTimer>(&effect)) {
      io.set_timer(site_->group.id(), TimerId(first_gossip_timer + set->id.value), set->at);
    } else if (const auto* cancel = std::get_if<CancelTimer>(&effect)) {
      io.cancel_timer(site_->group.id(), TimerId(first_gossip_timer + cancel->id.value));
    } else if (const auto* emit = std::get_if<Emit<dissemination::Event>>(&effect)) {
      if (const auto* state = std::get_if<dissemination::PeerState>(&emit->event)) note(*state);
    }
  }
}

void Peers::note(const dissemination::PeerState& state) {
  const auto found = peers_.find(state.node);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  peer.standing = state.standing;
  if (state.standing >= Standing::dead) missed(state.node, site_->now() - site_->settings.patience);
  const auto told = codec::decode<std::map<std::string, Bytes>>(state.state);
  if (told && told->contains(load_key)) peer.load = codec::decode<Load>(told->at(load_key)).value_or(Load());
}

void Peers::tend(Duration late) {
  lateness_ += (late - lateness_) / 4;
  const Duration passed = site_->now() - counted_at_;
  if (passed < 1s) return;
  counted_at_ = site_->now();
  const std::uint64_t requests = site_->requests - std::exchange(requests_, site_->requests);
  const Load load{requests * 1000 / static_cast<std::uint64_t>(passed / 1ms), lateness_ + site_->disk_time()};
  if (!differs_much<std::uint64_t>(load.requests_a_second, load_.requests_a_second, 0) &&
      !differs_much<Duration>(load.delay, load_.delay, 500us))
    return;
  load_ = load;
  step(Ask<dissemination::Request>{dissemination::Publish{Bytes::literal(load_key), codec::encode(load_)}});
}

void Peers::answered(NodeId member, Duration after) {
  if (const auto found = peers_.find(member); found != peers_.end())
    found->second.round_trip += (after - found->second.round_trip) / 4;
}

void Peers::lags(NodeId member, Duration by) {
  if (const auto found = peers_.find(member); found != peers_.end())
    found->second.round_trip = std::max(found->second.round_trip, 2 * by);
}

void Peers::missed(NodeId member, Instant asked) {
  const auto found = peers_.find(member);
  if (found != peers_.end() && found->second.heard <= asked) found->second.silent = true;
}

bool Peers::reachable(NodeId member) const {
  const auto found = peers_.find(member);
  return found == peers_.end() ? member == site_->self : !found->second.silent;
}

Duration Peers::delay(NodeId member) const {
  const auto found = peers_.find(member);
  return found == peers_.end() ? Duration() : found->second.round_trip + found->second.load.delay;
}

}  // namespace quorate::eventual
