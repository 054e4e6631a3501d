// QUORATE_TRAITORS=1,5 quorate-traitor dev --protocol pbft --nodes 7
//
// The nodes with these ids run the simulator's liar in the place of their protocol. They also apply "false"
// wherever a command says "truth". So their answers, their events and the states that they hand on are wrong.
#include <cstdlib>
#include <string>
#include <utility>
#include <vector>

#include "registry/registry.h"
#include "registry/standalone.h"

namespace quorate::registry {
namespace {

namespace bl = byzantine_log;

class Forger final : public bl::Protocol {
 public:
  explicit Forger(std::unique_ptr<bl::Protocol> liar) : liar_(std::move(liar)) {}

  void start(Env& env) override {
    liar_->start(env);
    forge();
  }
  void step(Env& env, In&& input) override {
    const auto* asked = std::get_if<Ask<Request>>(&input);
    // Its protocol would stop on seeing that the state is wrong.
    if (asked != nullptr && std::holds_alternative<bl::SnapshotAvailable>(asked->request)) return;
    liar_->step(env, std::move(input));
    forge();
  }
  [[nodiscard]] std::optional<std::string> check_invariants() const override { return std::nullopt; }
  [[nodiscard]] std::string describe() const override { return liar_->describe(); }
  [[nodiscard]] std::string explain(const Bytes& message) const override { return liar_->explain(message); }

 private:
  void forge() {
    for (auto& effect : liar_->take()) {
      auto* emit = std::get_if<Emit<Event>>(&effect);
      if (auto* committed = emit == nullptr ? nullptr : std::get_if<bl::Committed>(&emit->event)) {
        for (Entry& entry : committed->entries) entry.payload = forged(entry.payload.str());
      }
      effects_.push_back(std::move(effect));
    }
  }
  static Bytes forged(std::string text) {
    for (auto at = text.find("truth"); at != std::string::npos; at = text.find("truth", at))
      text.replace(at, 5, "false");
    return Bytes::adopt(std::move(text));
  }

  std::unique_ptr<bl::Protocol> liar_;
};

bool betrays(NodeId node) {
  const char* listed = std::getenv("QUORATE_TRAITORS");
  return listed != nullptr && ("," + std::string(listed) + ",").contains("," + to_string(node) + ",");
}

std::vector<Descriptor> treacherous() {
  std::vector<Descriptor> protocols(detail::registered().begin(), detail::registered().end());
  for (Descriptor& protocol : protocols) {
    if (!protocol.make_byzantine) continue;
    protocol.make_byzantine = [honest = protocol.make_byzantine,
                               liar = std::get<bl::Factory>(find_standalone(protocol.name)->make_traitor)](
                                  const bl::Settings& settings,
                                  Recovered recovered) -> std::unique_ptr<bl::Protocol> {
      if (!betrays(settings.self)) return honest(settings, std::move(recovered));
      return std::make_unique<Forger>(liar(settings, std::move(recovered)));
    };
  }
  return protocols;
}

}  // namespace

std::span<const Descriptor> served() {
  static const std::vector<Descriptor> protocols = treacherous();
  return protocols;
}

}  // namespace quorate::registry
