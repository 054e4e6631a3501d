#include "replog/byzantine/liar.h"

#include <algorithm>

#include "replog/byzantine/replica.h"

namespace quorate::byzantine {
namespace {

// FNV-1a of the first bytes. It is the same on every machine.
std::uint64_t fingerprint(const Bytes& bytes) {
  std::uint64_t hash = 0xcbf29ce484222325U;
  for (const char byte : bytes.view().substr(0, 32))
    hash = (hash ^ static_cast<unsigned char>(byte)) * 0x100000001b3U;
  return hash;
}

}  // namespace

Liar::Liar(const byzantine_log::Settings& settings, const byzantine_log::Factory& make_honest,
           Recovered recovered)
    : settings_(settings), liars_(settings.keys->held()) {
  Origin origin{{}, settings.initial, {}, 0};
  if (recovered.snapshot) origin = {recovered.snapshot->index, recovered.snapshot->membership, {}, 0};
  if (const auto record = recovered.records.find(origin_key); record != recovered.records.end())
    origin = codec::decode<Origin>(record->second).value_or(origin);
  replicas_ = origin.membership.voters();
  begins_ = origin.index;
  if (liars_.empty()) liars_ = {settings.self};
  honest_ = make_honest(settings, std::move(recovered));
}

Notary Liar::notary(NodeId of) const { return {of, replicas_, settings_.keys, settings_.domain, begins_}; }

bool Liar::with(NodeId node) const { return std::ranges::find(liars_, node) != liars_.end(); }

void Liar::start(Env& env) {
  secret_ = fingerprint(settings_.keys->sign(liars_.front(), "the plot"));
  Rng plot(secret_);
  const auto habit = [&plot](double how_often, double most) {
    return plot.chance(how_often) ? plot.unit() * most : 0;
  };
  withholds_ = habit(0.5, 2);
  replays_ = habit(0.5, 0.1);
  bends_ = 0.03 + habit(0.7, 0.5);
  agrees_ = habit(0.6, 2);
  delays_ = habit(0.2, 2);
  started_ = env.now;
  honest_->start(env);
  pass_on(env);
}

void Liar::step(Env& env, In&& input) {
  if (const auto* received = std::get_if<Receive<Bytes>>(&input)) hear(env, *received);
  honest_->step(env, std::move(input));
  pass_on(env);
  while (!held_.empty() && held_.begin()->first <= env.now)
    effects_.emplace_back(std::move(held_.extract(held_.begin()).mapped()));
}

void Liar::hear(Env& env, const Receive<Bytes>& received) {
  if (with(received.from)) return;
  constexpr std::size_t remembered = 64;
  if (heard_.size() < remembered) {
    heard_.push_back(received.message);
  } else if (env.rng.chance(0.2)) {  // seldom, so that messages of earlier views stay
    heard_[env.rng.below(remembered)] = received.message;
  }
  if (!env.rng.chance(agrees_)) return;
  speaker_ = received.from;
  for (Bytes& yes : agree(received.message))
    effects_.emplace_back(Send<Bytes>{received.from, std::move(yes), {}});
}

// It keeps nothing: what it wants on its disk is there at once.
void Liar::pass_on(Env& env) {
  for (auto effects = honest_->take(); !effects.empty(); effects = honest_->take()) {
    Ticket written;
    for (auto& effect : effects) {
      if (auto* send = std::get_if<Send<Bytes>>(&effect)) {
        say(env, send->to, std::move(send->message));
      } else if (const auto* persist = std::get_if<Persist>(&effect)) {
        written = persist->ticket;
      } else if (auto* emit = std::get_if<Emit<Event>>(&effect)) {
        effects_.emplace_back(Emit<Event>{std::move(emit->event), {}});
      } else {
        effects_.push_back(std::move(effect));
      }
    }
    if (!written.none()) honest_->step(env, Persisted{written});
  }
}

// For a while a few honest replicas are outsiders. They hear nothing, or the truth while the rest hear a lie.
void Liar::say(Env& env, NodeId to, Bytes message) {
  if (with(to)) return void(effects_.emplace_back(Send<Bytes>{to, std::move(message), {}}));
  const auto period = static_cast<std::uint64_t>((env.now - started_) / (2 * settings_.election_timeout));
  const std::uint64_t plan = secret_ + (period << 32U);
  const bool outsider = Rng(plan ^ to.value).chance(0.3);
  Rng same(plan ^ fingerprint(message));  // for every receiver of this message
  if (same.chance(withholds_) && outsider) return;
  // What is held leaves with the next tick at the latest, and so just before the time-out.
  const Duration almost = std::max(settings_.election_timeout - 2 * settings_.heartbeat, settings_.heartbeat);
  const Instant when = same.chance(delays_) ? env.now + almost : env.now;
  if (same.chance(replays_) && !heard_.empty())
    held_.emplace(when, Send<Bytes>{to, heard_[same.below(heard_.size())], {}});
  if (same.chance(bends_)) {
    Bytes other = bend(same, message);
    if (!outsider) other.swap(message);
    // The other version follows, when its receiver may have restarted.
    if (same.chance(0.5))
      held_.emplace(when + same.between(Duration(0), settings_.heartbeat),
                    Send<Bytes>{to, std::move(other), {}});
  }
  held_.emplace(when, Send<Bytes>{to, std::move(message), {}});
}

std::vector<Signature> Liar::forge(Rng& rng, const std::function<Bytes(NodeId)>& sign) const {
  std::vector<Signature> signatures;
  for (const NodeId liar : liars_) signatures.push_back({liar, sign(liar)});
  if (rng.chance(0.3)) return signatures;
  const bool repeats = rng.chance(0.5);
  const Signature first = signatures.front();
  for (const NodeId node : replicas_) {
    if (!with(node)) signatures.push_back({repeats ? first.node : node, first.signature});
  }
  return signatures;
}

byzantine::Request Liar::invention() const {
  const auto honest = std::ranges::find_if(replicas_, [this](NodeId node) { return !with(node); });
  const NodeId client = honest == replicas_.end() ? NodeId() : *honest;
  return {
      {client, 1, 1000}, EntryKind::payload, false, Bytes::literal("invented"), Bytes::literal("by whom?")};
}

void Liar::bend(byzantine::Request& request) const {
  request.payload = Bytes::copy(request.payload.str() + " and more");
  notary(settings_.self).sign(request);
}
void Liar::bend(Testimony& testimony) const {
  testimony.foundation = digest_of(Bytes::copy(testimony.foundation));
  testimony.signature = notary(settings_.self).sign_state(testimony.foundation);
}

Founded Liar::false_state(Rng& rng, Index index) const {
  Founded founded{{index, Epoch(1), "invented", {}, settings_.initial, Bytes::literal("invented")}, {}, true};
  const Digest digest = digest_of(founded.foundation);
  founded.signatures = forge(rng, [&](NodeId liar) { return notary(liar).sign_state(digest); });
  return founded;
}

void Liar::bring_state(const AskState& asked) {
  effects_.emplace_back(Emit<Event>{byzantine_log::SendSnapshot{speaker_, Epoch(1), asked.index}, {}});
}

}  // namespace quorate::byzantine
