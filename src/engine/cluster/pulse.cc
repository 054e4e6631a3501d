#include "cluster/pulse.h"

#include <algorithm>
#include <utility>

#include "core/advice.h"
#include "core/codec.h"

namespace quorate::cluster {
namespace {

constexpr auto first_timer = static_cast<std::uint64_t>(Timer::first_of_pulse);
constexpr std::size_t longest_gossip = 256 * most_nodes;
constexpr Duration time_to_appear = 10s;  // of a node that was admitted

Duration least_round_trip(const Head& head) { return std::max<Duration>(20ms, head.heartbeat * 2 / 3); }

constexpr const char* process_key = "process";  // a node publishes it last
constexpr const char* traits_key = "traits";

std::optional<Traits> traits_in(const Bytes& state) {
  const auto published = codec::decode<std::map<std::string, Bytes>>(state);
  if (!published || !published->contains(process_key)) return std::nullopt;
  const auto told = published->find(traits_key);
  if (told == published->end()) return Traits();
  const auto traits = codec::decode<Traits>(told->second);
  return traits ? std::optional(*traits) : std::nullopt;
}

}  // namespace

void Pulse::follow_atlas() {
  const Atlas& atlas = site_->atlas;
  std::erase_if(seen_, [&](const auto& each) { return !atlas.has(each.first); });
  std::erase_if(trips_, [&](const auto& each) { return !atlas.has(each.first); });
  for (const auto& [id, row] : atlas.nodes()) {
    if (row.duty == Duty::removed || id == site_->self()) continue;
    // The gossip takes those that it begins with for alive, and says so if they are not.
    const Seen at_first{protocol_ ? Standing::suspect : Standing::alive, site_->now(), {}, !protocol_};
    if (seen_.try_emplace(id, at_first).second) step(Ask<dissemination::Request>{dissemination::Meet{id}});
  }
  if (!protocol_) start();
}

void Pulse::start() {
  dissemination::Settings settings{.self = site_->self(),
                                   .members = {site_->self()},
                                   .round_trip = least_round_trip(site_->atlas.head()),
                                   .options = {{"even_traffic", "true"}},
                                   .admits = [site = site_](NodeId node) { return site->atlas.has(node); }};
  for (const auto& [id, seen] : seen_) settings.members.push_back(id);
  std::ranges::sort(settings.members);
  protocol_ = site_->config.pulse(settings, {});
  Env env = site_->node.io().env();
  protocol_->start(env);
  if (const auto& own = site_->config.traits)
    step(
        Ask<dissemination::Request>{dissemination::Publish{Bytes::literal(traits_key), codec::encode(*own)}});
  step(Ask<dissemination::Request>{
      dissemination::Publish{Bytes::literal(process_key), codec::encode(site_->node.incarnation())}});
}

void Pulse::receive(NodeId from, const Gossip& gossip) {
  if (gossip.message.size() > longest_gossip || !protocol_) return;
  const Duration now = site_->now().time_since_epoch();
  if (gossip.echo > Duration() && gossip.echo <= now) measure(from, now - gossip.echo);
  step(Receive<Bytes>{from, gossip.message}, {from, gossip.sent});
}

// One pause of a node must not slow the pulse, so the figure at most doubles with each answer. A probe
// through a helper takes two round trips, after the wait for the direct one.
void Pulse::measure(NodeId node, Duration trip) {
  const Duration least = least_round_trip(site_->atlas.head());
  trips_[node] = std::min({trip, 2 * std::max(site_->round_trip, least), Duration(1s)});
  Duration farthest{};
  for (const auto& [id, each] : trips_) farthest = std::max(farthest, each);
  site_->round_trip = farthest;
  Env env = site_->node.io().env();
  protocol_->advise(env, {.round_trip = std::max(least, farthest * 2 / 3),
                          .heartbeat = std::max(10 * least, 4 * farthest)});
}

void Pulse::timer(TimerId id) { step(TimerFired{TimerId(id.value - first_timer)}); }

void Pulse::step(dissemination::Protocol::In&& input, Asker asker) {
  if (!protocol_) return;
  Env env = site_->node.io().env();
  protocol_->step(env, std::move(input));
  carry_out(asker);
}

// Gossip of membership keeps nothing on disk.
void Pulse::carry_out(Asker asker) {
  node::Io& io = site_->node.io();
  const Duration now = site_->atlas.head().adapts ? site_->now().time_since_epoch() : Duration();
  for (auto& effect : protocol_->take()) {
    if (auto* send = std::get_if<Send<Bytes>>(&effect)) {
      site_->send(send->to,
                  Gossip{std::move(send->message), now, send->to == asker.node ? asker.sent : Duration()});
    } else if (const auto* set = std::get_if<SetTimer>(&effect)) {
      io.set_timer(site_->id, TimerId(first_timer + set->id.value), set->at);
    } else if (const auto* cancel = std::get_if<CancelTimer>(&effect)) {
      io.cancel_timer(site_->id, TimerId(first_timer + cancel->id.value));
    } else if (const auto* emit = std::get_if<Emit<dissemination::Event>>(&effect)) {
      if (const auto* state = std::get_if<dissemination::PeerState>(&emit->event)) note(*state);
    }
  }
}

void Pulse::note(const dissemination::PeerState& state) {
  const auto found = seen_.find(state.node);
  if (found == seen_.end()) return;
  Seen& seen = found->second;
  if (seen.known && seen.standing == state.standing && seen.process == state.state) return;
  if (state.standing >= Standing::dead && seen.standing < Standing::dead)
    site_->say(node::Tap::Level::warning, "node " + site_->name_of(state.node) + " is dead");
  if (state.standing == Standing::alive && seen.standing >= Standing::dead)
    site_->say(node::Tap::Level::info, "node " + site_->name_of(state.node) + " is alive again");
  seen = {state.standing, site_->now(), Bytes::copy(state.state.view()), true, traits_in(state.state)};
  changed_(state.node, state.standing);
}

Pulse::Standing Pulse::standing(NodeId node) const {
  if (node == site_->self()) return Standing::alive;
  const auto found = seen_.find(node);
  if (found == seen_.end()) return Standing::dead;
  const Seen& seen = found->second;
  return !seen.known && site_->now() - seen.since > time_to_appear ? Standing::dead : seen.standing;
}

bool Pulse::heard_alive(NodeId node) const {
  return node == site_->self() || (alive(node) && !seen_.at(node).process.empty());
}

std::optional<Traits> Pulse::traits(NodeId node) const {
  if (node == site_->self()) return site_->config.traits.value_or(Traits());
  const auto found = seen_.find(node);
  return found == seen_.end() ? std::nullopt : found->second.traits;
}

Health Pulse::health() const {
  const Duration patience = site_->config.rebuild_after;
  Health health;
  if (site_->config.full_nodes) health.full = site_->config.full_nodes();
  if (const auto& own = site_->config.traits; own && !own->region.empty())
    health.regions[site_->self()] = own->region;
  for (const auto& [id, seen] : seen_) {
    if (seen.traits && !seen.traits->region.empty()) health.regions[id] = seen.traits->region;
    if (alive(id)) continue;
    health.unsure.insert(id);
    if (!dead(id)) continue;
    health.dead.insert(id);
    if (patience != Duration() && site_->now() - seen.since >= patience) health.lost.insert(id);
  }
  return health;
}

}  // namespace quorate::cluster
