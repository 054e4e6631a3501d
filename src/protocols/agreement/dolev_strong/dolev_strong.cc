#include "agreement/dolev_strong/dolev_strong.h"

#include <algorithm>

#include "core/codec.h"
#include "core/keyring.h"

namespace quorate::dolev_strong {
namespace {

constexpr TimerId speak_timer{1};
constexpr TimerId decide_timer{2};

std::string instance_of(const agreement::Settings& settings) {
  const auto named = settings.options.find("instance");
  return named == settings.options.end() ? "" : named->second;
}

// What the next one signs. It names the instance: what was said in one is no word in another.
std::string signed_text(const agreement::Settings& settings, const Bytes& value,
                        const std::vector<Signature>& signatures) {
  return codec::encode(Bytes::copy(instance_of(settings))).str() +
         codec::encode(Relay{value, signatures}).str();
}

bool valid(const Relay& relay, const agreement::Settings& settings) {
  const NodeId speaker = settings.members.front();
  std::set<NodeId> seen;
  std::vector<Signature> before;
  for (const Signature& each : relay.signatures) {
    if (!seen.insert(each.node).second ||
        !settings.keys->verify(each.node, signed_text(settings, relay.value, before), each.signature))
      return false;
    before.push_back(each);
  }
  return !relay.signatures.empty() && relay.signatures.front().node == speaker;
}

}  // namespace

void sign(Relay& relay, NodeId as, const agreement::Settings& settings) {
  relay.signatures.push_back(
      {as, settings.keys->sign(as, signed_text(settings, relay.value, relay.signatures))});
}

// The host has said what it wants by then; a message takes half a round at most.
Instant first_round(const agreement::Settings& settings, Instant now) {
  return now + settings.round_trip * 8;
}

std::size_t rounds_of(const agreement::Settings& settings) {
  const auto fewer = settings.options.find("rounds");
  return fewer != settings.options.end() && fewer->second == "f" ? settings.faulty : settings.faulty + 1;
}

DolevStrong::DolevStrong(agreement::Settings settings)
    : settings_(std::move(settings)), rounds_(rounds_of(settings_)) {
  std::ranges::sort(settings_.members);
}

void DolevStrong::start(Env& env, Out& out) {
  begin_ = first_round(settings_, env.now);
  if (settings_.self == settings_.members.front()) out.set_timer(speak_timer, begin_);
  out.set_timer(decide_timer, begin_ + settings_.round_trip * static_cast<std::int64_t>(rounds_));
}

void DolevStrong::step(Env& env, const Input<Message, Request>& input, Out& out) {
  if (const auto* received = std::get_if<Receive<Message>>(&input)) {
    accept(env, std::get<Relay>(received->message), false, out);
  } else if (const auto* ask = std::get_if<Ask<Request>>(&input)) {
    const auto* wish = std::get_if<agreement::Propose>(&ask->request);
    if (wish != nullptr && settings_.self == settings_.members.front()) wish_ = wish->value;
  } else if (const auto* fired = std::get_if<TimerFired>(&input)) {
    if (fired->id == speak_timer && wish_) {
      accept(env, {*wish_, {}}, true, out);
    } else if (fired->id == decide_timer) {
      decided_ = true;
      out.emit(agreement::Decided{extracted_.size() == 1 ? Bytes::copy(*extracted_.begin()) : Bytes()});
    }
  }
}

// With k signatures a value counts until the end of round k: whoever adds one more has another round for it.
// Two values are as good as many.
void DolevStrong::accept(Env& env, const Relay& relay, bool own, Out& out) {
  const std::size_t signatures = relay.signatures.size();
  const bool late = env.now >= begin_ + settings_.round_trip * static_cast<std::int64_t>(signatures);
  if (decided_ || extracted_.size() >= 2 || extracted_.contains(relay.value.str())) return;
  if (!own && (late || !valid(relay, settings_))) return;
  extracted_.insert(relay.value.str());
  Relay mine = relay;
  sign(mine, settings_.self, settings_);
  for (const NodeId node : settings_.members) {
    if (node != settings_.self) out.send(node, mine);
  }
}

std::optional<std::string> DolevStrong::check_invariants() const {
  return settings_.keys == nullptr ? std::optional<std::string>("it has no keys") : std::nullopt;
}

std::string DolevStrong::describe() const {
  return "extracted " + std::to_string(extracted_.size()) + " values";
}

std::unique_ptr<agreement::Protocol> make_dolev_strong(const agreement::Settings& settings,
                                                       Recovered /*recovered*/) {
  return std::make_unique<Erased<DolevStrong>>(std::in_place, settings);
}

}  // namespace quorate::dolev_strong
