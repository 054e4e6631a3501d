// A run of the arena on the stage, for what needs chance, lies or an adversary: "simulate NAME
// [OPTION=VALUE]", where options are nodes, faulty, traitors, faults, and the protocol's own.
#include <fmt/format.h>

#include "sim/arena/adversary.h"
#include "sim/arena/run.h"
#include "sim/theatre/standalone_theatre.h"
#include "sim/trace/trace_story.h"

namespace quorate::sim {

namespace {

class ArenaTheatre final : public Theatre {
 public:
  ArenaTheatre(const Standalone& protocol, arena::Setup setup)
      : protocol_(&protocol), setup_(std::move(setup)) {}

  void run(const Words& words) override {
    const std::string& verb = words[0];
    if (verb == "seed") return play(number(word(words, 1)));
    if (verb == "seek") return seek(word(words, 1));
    if (verb == "besiege") return besiege(number(word(words, 1)));
    if (verb == "rows") return void(rows_ = number(word(words, 1)));
    if (verb == "from") return void(from_ = duration(word(words, 1)));
    if (verb == "expect") return expect(joined(words, 1));
    throw Usage{"there is no command '" + verb + "' in a simulation"};
  }
  std::vector<NodeId> cast() const override { return cast_; }

 private:
  void play(std::uint64_t seed) { draw(simulate(seed)); }

  Trace simulate(std::uint64_t seed) {
    setup_.seed = seed;
    Trace own;
    const arena::Outcome outcome = arena::run_seed(*protocol_, setup_, &own);
    if (trace_ != nullptr) (void)arena::run_seed(*protocol_, setup_, trace_);
    moment_ += outcome.ended;
    violated_ = outcome.property;
    for (const Happening& each : story_of(own.finish(), SIZE_MAX).happenings) remember(each);
    return own;
  }

  // Draws what leads to the first message of this type. Unlike a fixed seed, that survives changes of the
  // code.
  void seek(const std::string& type) {
    constexpr std::uint64_t seeds = 100;
    for (setup_.seed = 1; setup_.seed <= seeds; ++setup_.seed) {
      Trace trial;
      (void)arena::run_seed(*protocol_, setup_, &trial);
      const std::string text = trial.finish();
      if (!text.contains('"' + type + '"')) continue;
      Story story = story_of(text, SIZE_MAX, from_);
      auto& told = story.happenings;
      const auto found =
          std::ranges::find_if(told, [&](const Happening& row) { return row.text.starts_with(type); });
      if (found == told.end()) continue;
      told.erase(found + 1, told.end());
      told.erase(told.begin(), told.end() - static_cast<std::ptrdiff_t>(std::min(rows_, told.size())));
      simulate(setup_.seed);
      return draw(std::move(story));
    }
    throw Usage{fmt::format("no node sends {} in the first {} seeds", type, seeds)};
  }

  void besiege(std::uint64_t steps) {
    setup_.expected = arena::most_faulty(*protocol_, setup_.nodes);
    Trace own;
    const auto siege = arena::besiege(*protocol_, setup_, steps, &own);
    if (!siege) throw Usage{siege.error()};
    if (trace_ != nullptr) (void)arena::besiege(*protocol_, setup_, steps, trace_);
    moment_ += Moment(1ms) * static_cast<std::int64_t>(siege->steps + 1);
    violated_ = siege->decided.empty() ? "termination" : "";
    draw(std::move(own));
    retell({Happening::Kind::event,
            somebody(),
            {},
            siege->decided.empty()
                ? fmt::format("has decided nothing after {} steps, nor has anybody", siege->steps)
                : "sees that somebody decides " + siege->decided});
  }

  [[nodiscard]] NodeId somebody() const { return cast_.empty() ? NodeId(1) : cast_.front(); }

  void draw(Trace trace) { draw(story_of(trace.finish(), rows_, from_)); }
  void draw(Story story) {
    cast_ = std::move(story.cast);
    for (auto& each : story.happenings) retell(std::move(each));
  }

  void expect(const std::string& what) {
    if (what == "nothing violated")
      return check(violated_.empty(), somebody(), "to see all properties hold: violated is " + violated_);
    if (!what.starts_with("violated ")) throw Usage{"expect wants: violated PROPERTY, or nothing violated"};
    check(what.substr(9) == violated_, somebody(),
          fmt::format("to see {} violated: violated is {}", what.substr(9),
                      violated_.empty() ? "nothing" : violated_));
  }

  const Standalone* protocol_;
  arena::Setup setup_;
  std::size_t rows_ = 30;  // that are drawn
  Moment from_{};
  std::string violated_;
  std::vector<NodeId> cast_;
};

}  // namespace

std::unique_ptr<Theatre> make_arena_theatre(const Words& words) {
  const Standalone& protocol = standalone_called(word(words, 1));
  arena::Setup setup;
  Words own(words.begin(), words.begin() + 2);
  for (std::size_t i = 2; i < words.size(); ++i) {
    const std::string name = words[i].substr(0, words[i].find('='));
    const std::string value = words[i].substr(std::min(name.size() + 1, words[i].size()));
    if (name == "nodes") {
      setup.nodes = static_cast<std::uint32_t>(number(value));
    } else if (name == "faulty") {
      setup.faulty = static_cast<std::uint32_t>(number(value));
    } else if (name == "traitors") {
      setup.traitors = static_cast<std::uint32_t>(number(value));
    } else if (name == "faults") {
      const auto harms = arena::parse_harms(value, arena::borne_by(protocol));
      if (!harms) throw Usage{harms.error()};
      setup.harms = *harms;
    } else {
      own.push_back(words[i]);
    }
  }
  setup.options = options_for(protocol, own);
  return std::make_unique<ArenaTheatre>(protocol, std::move(setup));
}

}  // namespace quorate::sim
