// Traitors that pool their keys, and speak at the last moment of a round.
#include <algorithm>
#include <iterator>

#include "agreement/dolev_strong/dolev_strong.h"
#include "core/codec.h"
#include "core/keyring.h"

namespace quorate::dolev_strong {
namespace {

constexpr TimerId lead_astray_timer{1};
constexpr TimerId last_moment_timer{2};
constexpr TimerId forge_timer{3};

class LateLiar final : public agreement::Protocol {
 public:
  explicit LateLiar(const agreement::Settings& settings) : settings_(settings) {}

  void start(Env& env) override {
    const Instant begin = first_round(settings_, env.now);
    const auto end_of = [&](std::size_t round) {
      return begin + settings_.round_trip * static_cast<std::int64_t>(round) - settings_.round_trip * 7 / 32;
    };
    if (settings_.self != liars().front()) return;
    if (settings_.self == settings_.members.front())
      effects_.emplace_back(SetTimer{lead_astray_timer, begin});
    effects_.emplace_back(SetTimer{last_moment_timer, end_of(liars().size())});
    effects_.emplace_back(SetTimer{forge_timer, end_of(rounds_of(settings_))});
  }
  void step(Env& env, In&& input) override {
    const auto* fired = std::get_if<TimerFired>(&input);
    if (fired == nullptr) return;
    std::vector<NodeId> honest;
    std::vector<NodeId> all = liars();
    std::ranges::set_difference(settings_.members, all, std::back_inserter(honest));
    if (honest.empty()) return;
    if (fired->id == lead_astray_timer) return tell(honest, "0", {settings_.self});
    const NodeId one = honest[env.rng.below(honest.size())];
    if (fired->id == last_moment_timer) return tell({one}, "1", all);  // where the speaker is honest: forged
    tell({one}, "2", all);                                             // too late for so few signatures
    while (all.size() < rounds_of(settings_)) all.push_back(all.back());
    tell({one}, "3", all);  // enough, of too few
  }
  std::optional<std::string> check_invariants() const override { return std::nullopt; }
  std::string describe() const override { return "lies"; }
  std::string explain(const Bytes& message) const override {
    const auto relay = codec::decode<Message>(message);
    return relay ? codec::to_json(*relay) : "\"malformed\"";
  }

 private:
  [[nodiscard]] std::vector<NodeId> liars() const { return settings_.keys->held(); }  // sorted
  void tell(const std::vector<NodeId>& to, const char* value, const std::vector<NodeId>& signers) {
    Relay relay{Bytes::copy(value), {}};
    for (const NodeId signer : signers) sign(relay, signer, settings_);
    for (const NodeId node : to) effects_.emplace_back(Send<Bytes>{node, codec::encode(Message(relay)), {}});
  }

  agreement::Settings settings_;
};

}  // namespace

std::unique_ptr<agreement::Protocol> make_late_liar(const agreement::Settings& settings,
                                                    Recovered /*recovered*/) {
  return std::make_unique<LateLiar>(settings);
}

}  // namespace quorate::dolev_strong
