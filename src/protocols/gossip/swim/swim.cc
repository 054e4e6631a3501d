#include "gossip/swim/swim.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <utility>

#include "core/alternatives.h"
#include "core/codec.h"

namespace quorate::swim {
namespace {

constexpr TimerId period_timer{1};
constexpr TimerId answer_timer{2};
constexpr TimerId relay_timer{3};
constexpr std::uint64_t largest_option = 1000;

}  // namespace

Swim::Swim(dissemination::Settings settings, Options options)
    : settings_(std::move(settings)), options_(options) {}

void Swim::start(Env& env, Out& out) {
  for (const NodeId node : settings_.members) {
    if (node != settings_.self) peers_[node];
  }
  spread(myself());
  // Whoever knows this node from an earlier life says so, and it takes a greater incarnation.
  if (!peers_.empty()) {
    auto any = peers_.begin();
    std::advance(any, static_cast<std::ptrdiff_t>(env.rng.below(peers_.size())));
    out.send(any->first, Everything{true, everything()});
  }
  out.set_timer(period_timer, env.now + env.rng.between(Duration(0), options_.period));
}

void Swim::step(Env& env, const Input<Message, Request>& input, Out& out) {
  if (const auto* received = std::get_if<Receive<Message>>(&input)) {
    with_alternative(received->message, [&](const auto& m) { on(env, received->from, m, out); });
  } else if (const auto* fired = std::get_if<TimerFired>(&input)) {
    if (fired->id == period_timer) next_period(env, out);
    if (fired->id == answer_timer) ask_helpers(env, out);
    if (fired->id == relay_timer) {
      for (auto at = relayed_.begin(); at != relayed_.end();) {
        if (env.now < at->second.until) {
          ++at;
          continue;
        }
        if (!at->second.answered) out.send(at->second.asker, Nack{at->second.number});
        at = relayed_.erase(at);
      }
      if (!relayed_.empty()) out.set_timer(relay_timer, relayed_.begin()->second.until);
    }
  } else if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
    if (const auto* meet = std::get_if<dissemination::Meet>(&ask->request))
      return ask_newcomer(meet->node, out);
    if (const auto* news = std::get_if<dissemination::Publish>(&ask->request)) {
      if (news->erase) {
        state_.erase(news->key.str());
      } else {
        state_[news->key.str()] = news->value;
      }
    } else {
      left_ = true;
    }
    ++incarnation_;
    spread(myself());
  }
}

// ---------------------------------------------------------------------------------------------- membership

Update Swim::myself() const {
  return {settings_.self, left_ ? Standing::left : Standing::alive, incarnation_, codec::encode(state_), {}};
}

Update Swim::about(NodeId node, const Peer& peer) const {
  return {node, peer.standing, peer.incarnation, peer.state,
          peer.suspected_by.empty() ? NodeId() : *peer.suspected_by.begin()};
}

// Alive counts with a greater incarnation only, a suspicion or a death also with the same.
void Swim::apply(Env& env, const Update& update, Out& out) {
  if (update.node == settings_.self) return refute(update);
  if (update.node.none() || (settings_.admits && !settings_.admits(update.node))) return;
  const auto [at, unknown] = peers_.try_emplace(update.node);
  Peer& peer = at->second;
  if (unknown)
    order_.insert(order_.begin() + static_cast<std::ptrdiff_t>(env.rng.below(order_.size() + 1)),
                  update.node);
  const bool newer = update.incarnation > peer.incarnation || unknown;
  const bool same = update.incarnation == peer.incarnation;
  const Standing before = peer.standing;
  switch (update.standing) {
    case Standing::alive:
      if (!newer) return;
      break;
    case Standing::suspect:
      // One more who thinks so: that hastens the end, and is worth telling.
      if (same && before == Standing::suspect) {
        if (peer.suspected_by.insert(update.by).second && peer.suspected_by.size() <= options_.suspicion)
          spread(update);
        return;
      }
      if (!newer && !(same && before == Standing::alive)) return;
      peer.suspected_at = env.now;
      peer.suspected_by = {update.by};
      break;
    case Standing::dead:
    case Standing::left:
      if (!newer && !(same && (before == Standing::alive || before == Standing::suspect))) return;
      break;
  }
  peer.standing = update.standing;
  peer.incarnation = update.incarnation;
  if (update.standing == Standing::alive) peer.state = update.state;
  if (update.standing != Standing::suspect) peer.suspected_by.clear();
  spread(update);
  tell(update.node, peer, out);
}

void Swim::apply_all(Env& env, const std::vector<Update>& updates, Out& out) {
  for (const Update& update : updates) apply(env, update, out);
}

// Somebody takes this node for suspect or dead, or knows an earlier life of it.
void Swim::refute(const Update& update) {
  const bool wrong = update.standing != Standing::alive && !left_;
  // An earlier life may have come as far, and told another state.
  const bool outdated = update.standing == Standing::alive && update.state != codec::encode(state_);
  if (update.incarnation < incarnation_) {
    if (wrong) spread(myself());  // that was refuted, and who says it has missed that
    return;
  }
  if (update.incarnation == incarnation_ && !wrong && !outdated) return;
  incarnation_ = update.incarnation + 1;
  if (wrong) less_healthy();
  spread(myself());
}

void Swim::tell(NodeId node, const Peer& peer, Out& out) {
  out.emit(dissemination::PeerState{node, peer.standing, peer.incarnation, peer.state});
}

// ------------------------------------------------------------------------------------------- dissemination

void Swim::spread(const Update& update) {
  std::erase_if(rumours_, [&](const Rumour& each) {
    return each.update.node == update.node &&
           (each.update.standing != Standing::suspect || update.standing != Standing::suspect ||
            each.update.incarnation < update.incarnation || each.update.by == update.by);
  });
  rumours_.push_front({update, 0});
}

// Those that were told least. Who is thought to be suspect or dead hears it first of all (Lifeguard's buddy
// system).
std::vector<Update> Swim::updates(NodeId to) {
  std::vector<Update> out;
  const auto peer = peers_.find(to);
  if (peer != peers_.end() && peer->second.standing != Standing::alive &&
      (options_.buddy || peer->second.standing != Standing::suspect))
    out.push_back(about(to, peer->second));
  std::ranges::stable_sort(rumours_, {}, &Rumour::told);
  for (Rumour& rumour : rumours_) {
    if (out.size() >= options_.piggyback) break;
    out.push_back(rumour.update);
    ++rumour.told;
  }
  const std::uint64_t enough = options_.retransmit * magnitude();
  std::erase_if(rumours_, [&](const Rumour& each) { return each.told >= enough; });
  return out;
}

std::vector<Update> Swim::everything() const {
  std::vector<Update> all{myself()};
  for (const auto& [node, peer] : peers_) all.push_back(about(node, peer));
  return all;
}

// ---------------------------------------------------------------------------------------- failure detector

void Swim::next_period(Env& env, Out& out) {
  end_probe(env, out);
  bury(env, out);
  ++periods_;
  std::erase_if(newcomers_, [this](NodeId node) { return peers_.contains(node); });
  if (!newcomers_.empty()) {
    const NodeId next = newcomers_.front();
    newcomers_.pop_front();
    ask_newcomer(next, out);
  }
  out.set_timer(period_timer, env.now + scaled(options_.period));
  const NodeId target = next_target(env);
  if (target.none()) return;
  probe_ = Probe{.node = target, .number = ++number_};
  out.send(target, Ping{number_, updates(target)});
  out.set_timer(answer_timer, env.now + scaled(settings_.round_trip * 2));
  const std::uint64_t stretch = options_.even_traffic ? 1 + peers_.size() / 4 : 1;
  if (periods_ % (options_.full_exchange * stretch) == 0) out.send(target, Everything{true, everything()});
}

// It is no peer yet: it may not have started, and is not suspected for that. One is asked again in each
// period.
void Swim::ask_newcomer(NodeId node, Out& out) {
  if (node == settings_.self || peers_.contains(node) || (settings_.admits && !settings_.admits(node)))
    return;
  out.send(node, Ping{0, {myself()}});
  newcomers_.push_back(node);
}

void Swim::forget_strangers() {
  if (settings_.admits)
    std::erase_if(peers_, [this](const auto& each) { return !settings_.admits(each.first); });
}

void Swim::end_probe(Env& env, Out& out) {
  if (!probe_) return;
  const Probe probe = *std::exchange(probe_, std::nullopt);
  if (probe.answered) return healthier();
  less_healthy(1 + probe.silent);
  const auto at = peers_.find(probe.node);
  if (at != peers_.end() &&
      (at->second.standing == Standing::alive || at->second.standing == Standing::suspect))
    apply(env, {probe.node, Standing::suspect, at->second.incarnation, {}, settings_.self}, out);
}

void Swim::ask_helpers(Env& env, Out& out) {
  if (!probe_ || probe_->answered || probe_->relayed) return;
  probe_->relayed = true;
  std::vector<NodeId> able;
  for (const auto& [node, peer] : peers_) {
    if (node != probe_->node && peer.standing == Standing::alive) able.push_back(node);
  }
  for (std::size_t i = 0; i < options_.helpers && i < able.size(); ++i) {
    std::swap(able[i], able[env.rng.between(i, able.size() - 1)]);
    out.send(able[i], PingRequest{probe_->number, probe_->node, updates(able[i])});
    ++probe_->silent;
  }
}

// Suspects that nobody spoke for.
void Swim::bury(Env& env, Out& out) {
  std::vector<Update> dead;
  for (const auto& [node, peer] : peers_) {
    if (peer.standing == Standing::suspect && env.now >= peer.suspected_at + patience(peer))
      dead.push_back({node, Standing::dead, peer.incarnation, {}, settings_.self});
  }
  apply_all(env, dead, out);
}

std::uint64_t Swim::magnitude() const {
  std::uint64_t digits = 1;
  for (std::size_t n = peers_.size() + 1; n >= 10; n /= 10) ++digits;
  return digits;
}

// Lifeguard, §IV.B: long while one node alone thinks so, and shorter with each that confirms it.
Duration Swim::patience(const Peer& peer) const {
  const double least = static_cast<double>(options_.suspicion) *
                       std::max(1.0, std::log10(static_cast<double>(peers_.size() + 1))) *
                       static_cast<double>(options_.period.count());
  if (!options_.lifeguard || !options_.confirmations) return Duration(static_cast<std::int64_t>(least));
  const double most = static_cast<double>(options_.longest) * least;
  const double wanted = static_cast<double>(std::max<std::uint64_t>(options_.suspicion, 3) - 2);
  const auto confirmed = static_cast<double>(std::max<std::size_t>(peer.suspected_by.size(), 1) - 1);
  const double now = most - (most - least) * std::log(confirmed + 1) / std::log(wanted + 1);
  return Duration(static_cast<std::int64_t>(std::max(least, now)));
}

// Round robin over a shuffled list: nobody waits longer than 2n - 1 periods for a probe (§4.3). The dead are
// asked now and then, too: they may be back.
NodeId Swim::next_target(Env& env) {
  for (std::size_t tries = 0; tries <= order_.size(); ++tries) {
    if (next_ >= order_.size()) {
      order_.clear();
      forget_strangers();
      for (const auto& [node, peer] : peers_) order_.push_back(node);
      for (std::size_t i = 0; i + 1 < order_.size(); ++i)
        std::swap(order_[i], order_[env.rng.between(i, order_.size() - 1)]);
      next_ = 0;
      if (order_.empty()) return {};
    }
    const NodeId node = order_[next_++];
    const Standing standing = peers_[node].standing;
    if (standing == Standing::alive || standing == Standing::suspect) return node;
    if (standing == Standing::dead && env.rng.below(4) == 0) return node;
  }
  return {};
}

void Swim::on(Env& env, NodeId from, const Ping& m, Out& out) {
  apply_all(env, m.updates, out);
  out.send(from, Ack{m.number, m.number == 0 ? std::vector{myself()} : updates(from)});
  // The news of it may have come before it was admitted.
  if (settings_.admits && settings_.admits(from) && !peers_.contains(from))
    out.send(from, Everything{true, everything()});
}

void Swim::on(Env& env, NodeId from, const PingRequest& m, Out& out) {
  apply_all(env, m.updates, out);
  const std::uint64_t number = ++number_;
  relayed_[number] = {from, m.number, env.now + settings_.round_trip * 2, false};
  out.send(m.node, Ping{number, updates(m.node)});
  if (relayed_.size() == 1) out.set_timer(relay_timer, env.now + settings_.round_trip * 2);
}

void Swim::on(Env& env, NodeId from, const Ack& m, Out& out) {
  apply_all(env, m.updates, out);
  if (probe_ && probe_->number == m.number) probe_->answered = true;
  const auto relayed = relayed_.find(m.number);
  if (relayed == relayed_.end() || relayed->second.answered) return;
  relayed->second.answered = true;
  out.send(relayed->second.asker, Ack{relayed->second.number, updates(relayed->second.asker)});
  (void)from;
}

void Swim::on(Env& /*env*/, NodeId /*from*/, const Nack& m, Out& /*out*/) {
  if (probe_ && probe_->number == m.number && probe_->silent > 0) --probe_->silent;
}

void Swim::on(Env& env, NodeId from, const Everything& m, Out& out) {
  apply_all(env, m.updates, out);
  if (m.answer) out.send(from, Everything{false, everything()});
}

std::string Swim::describe() const {
  const auto alive =
      std::ranges::count_if(peers_, [](const auto& each) { return each.second.standing == Standing::alive; });
  return "sees " + std::to_string(alive) + " of " + std::to_string(peers_.size()) + " alive";
}

std::unique_ptr<dissemination::Protocol> make_swim(const dissemination::Settings& settings,
                                                   Recovered /*recovered*/) {
  Options options{.period = settings.round_trip * 10};
  bool readable = true;
  const auto flag = [&](const char* name, bool otherwise) {
    const auto given = settings.options.find(name);
    if (given == settings.options.end()) return otherwise;
    std::string word = given->second;
    for (char& c : word) c = c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c;
    const bool yes = word == "true" || word == "yes" || word == "1";
    readable = readable && (yes || word == "false" || word == "no" || word == "0");
    return yes;
  };
  const auto read = [&](const char* name, std::uint64_t least, auto& into) {
    const auto given = settings.options.find(name);
    if (given == settings.options.end()) return;
    const char* last = given->second.data() + given->second.size();
    const auto [end, error] = std::from_chars(given->second.data(), last, into);
    readable = readable && error == std::errc() && end == last && into >= least && into <= largest_option;
  };
  options.local_health = flag("local_health", flag("lifeguard", true));
  options.confirmations = flag("confirmations", flag("lifeguard", true));
  options.buddy = flag("buddy", true);
  options.even_traffic = flag("even_traffic", false);
  read("helpers", 0, options.helpers);
  read("suspicion", 1, options.suspicion);
  read("longest", 1, options.longest);
  if (!readable) return nullptr;
  return std::make_unique<Erased<Swim>>(std::in_place, settings, options);
}

}  // namespace quorate::swim
