// Agreement on one value. Judged: all who decide decide the same, also before a crash and after it; it is
// what somebody wanted; who lives decides.
#include <fmt/format.h>

#include "sim/arena/arena.h"
#include "sim/arena/keys.h"
#include "sim/arena/run.h"
#include "sim/arena/two_faces.h"

namespace quorate::sim::arena {
namespace {

class AgreementPlay final : public Play<agreement::Protocol> {
 public:
  explicit AgreementPlay(const Standalone& protocol)
      : protocol_(&protocol),
        make_(&std::get<agreement::Factory>(protocol.make)),
        make_traitor_(&std::get<agreement::Factory>(protocol.make_traitor)) {}

  std::unique_ptr<agreement::Protocol> make(Arena<agreement::Protocol>& arena, std::uint32_t node,
                                            Recovered recovered) override {
    if (parts_.empty()) draw(arena);
    agreement::Settings settings{
        .self = NodeId(node + 1), .members = {}, .round_trip = arena.setup().round_trip};
    for (std::uint32_t i = 0; i < arena.size(); ++i) settings.members.emplace_back(i + 1);
    settings.faulty = arena.setup().expected;
    settings.options = arena.setup().options;
    settings.keys = keys_.of(node);
    if (!parts_[node].traitor) return (*make_)(settings, std::move(recovered));
    if (!two_faced_) return (*make_traitor_)(settings, std::move(recovered));
    // One face wants 0, the other 1.
    return std::make_unique<TwoFaces<agreement::Protocol>>(
        [&] { return (*make_)(settings, {}); }, halves(arena, traitors()),
        [](agreement::Request& request, std::size_t face) {
          if (auto* wish = std::get_if<agreement::Propose>(&request))
            wish->value = Bytes::copy(std::to_string(face));
        });
  }

  void begin(Arena<agreement::Protocol>& arena) override {
    const Duration latest = arena.rng().chance(0.5) ? Duration(0) : arena.setup().round_trip * 5;
    for (std::uint32_t i = 0; i < arena.size(); ++i) arena.call(arena.rng().between(Duration(0), latest), i);
  }
  void called(Arena<agreement::Protocol>& arena, std::uint64_t number) override {
    parts_[number].asked = true;
    want(arena, static_cast<std::uint32_t>(number));
  }
  void started(Arena<agreement::Protocol>& arena, std::uint32_t node) override {  // it forgot what it wanted
    if (parts_[node].asked) want(arena, node);
  }
  void died(Arena<agreement::Protocol>& /*arena*/, std::uint32_t node) override { parts_[node].told = false; }

  void happened(Arena<agreement::Protocol>& arena, std::uint32_t node,
                const agreement::Event& event) override {
    Part& part = parts_[node];
    if (part.traitor) return;
    const std::string value = std::get<agreement::Decided>(event).value.str();
    if (std::exchange(part.told, true))
      arena.fail("integrity", fmt::format("node {} decides twice", node + 1));
    part.decided = true;
    if (!chosen_) {
      chosen_ = value;
      arena.outcome().figures["decided_ms"] = static_cast<double>(arena.now().count()) / 1e6;
    }
    if (*chosen_ != value)
      arena.fail("agreement", fmt::format("node {} decides {}, another {}", node + 1, value, *chosen_));
    if (!valid(arena, value)) arena.fail("validity", fmt::format("nobody wanted {}", value));
  }

  bool done(const Arena<agreement::Protocol>& arena) const override {
    for (std::uint32_t i = 0; i < parts_.size(); ++i) {
      if (!parts_[i].decided && !parts_[i].traitor && !arena.gone(i)) return false;
    }
    return true;
  }

 private:
  struct Part {  // of a node
    std::string wish;
    bool traitor = false;
    bool asked = false;    // for its wish
    bool told = false;     // of a decision, in this life
    bool decided = false;  // ever
  };

  void draw(Arena<agreement::Protocol>& arena) {
    parts_.resize(arena.size());
    const bool alike = arena.rng().chance(0.2);
    for (Part& part : parts_) part.wish = alike ? "1" : std::to_string(arena.rng().below(2));
    for (std::uint32_t left = *make_traitor_ ? arena.setup().traitors : 0; left != 0;) {
      Part& part = parts_[arena.rng().below(parts_.size())];
      left -= std::exchange(part.traitor, true) ? 0U : 1U;
    }
    two_faced_ = arena.rng().chance(0.5);
    if (protocol_->signs) keys_ = Keys(arena.setup().seed, traitors());
  }
  [[nodiscard]] std::vector<bool> traitors() const {
    std::vector<bool> out;
    for (const Part& part : parts_) out.push_back(part.traitor);
    return out;
  }
  void want(Arena<agreement::Protocol>& arena, std::uint32_t node) {
    if (arena.up(node)) arena.ask(node, agreement::Propose{Bytes::copy(parts_[node].wish)});
  }
  [[nodiscard]] bool valid(const Arena<agreement::Protocol>& arena, const std::string& value) const {
    if (protocol_->one_speaks) {
      const Part& speaker = parts_.front();
      return speaker.traitor || value == speaker.wish || (value.empty() && (arena.gone(0) || !speaker.asked));
    }
    return std::ranges::any_of(parts_, [&](const Part& part) { return !part.traitor && part.wish == value; });
  }

  const Standalone* protocol_;
  const agreement::Factory* make_;
  const agreement::Factory* make_traitor_;
  std::vector<Part> parts_;
  Keys keys_;
  bool two_faced_ = false;  // the traitors; otherwise they are of the protocol's own kind
  std::optional<std::string> chosen_;
};

}  // namespace

Outcome run_agreement(const Standalone& protocol, const Setup& setup, Trace* trace) {
  Setup own = setup;
  if (own.troubled == Duration(0)) {  // most are done within some round trips: faults should strike them then
    Rng draws(setup.seed ^ 0x74726f75'626c65ULL);
    own.troubled = log_uniform(draws, setup.round_trip * 3, setup.round_trip * 100);
  }
  AgreementPlay play(protocol);
  return Arena<agreement::Protocol>(own, play, trace).run();
}

}  // namespace quorate::sim::arena
