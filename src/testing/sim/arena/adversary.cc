#include "sim/arena/adversary.h"

#include <array>
#include <map>

#include <xxhash.h>

#include "sim/arena/configuration.h"

namespace quorate::sim::arena {
namespace {

constexpr std::size_t far = 300;           // steps that a forecast looks ahead
constexpr std::size_t most_tried = 200;    // other steps, of which one may go first
constexpr std::size_t longest_burst = 12;  // firings of one node's timers in a row: it takes others for dead
constexpr std::uint64_t most_restarts = 5;

// What is done before the oldest step.
struct Delay {
  enum class Kind : std::uint8_t { nothing, step, burst, restart } kind = Kind::nothing;
  std::uint64_t step = 0;
  std::uint32_t node = 0;
  std::size_t times = 0;
};

template <class Run>
class Adversary {
 public:
  Adversary(Run& run, bool all_return) : run_(&run), restarts_left_(all_return ? most_restarts : 0) {}

  Siege besiege(std::uint64_t most_steps) {
    while (run_->taken() < most_steps && run_->decided().empty() && !run_->steps().empty()) {
      const Step oldest = run_->steps().front();
      siege_.longest_wait = std::max(siege_.longest_wait, run_->taken() - oldest.since);
      const Delay best = choose(oldest.number);
      note(best);
      apply(*run_, best, oldest.number);
      if (best.kind == Delay::Kind::restart) {
        --restarts_left_;
        ++siege_.restarts;
      }
    }
    siege_.steps = run_->taken();
    siege_.decided = run_->decided();
    return siege_;
  }

 private:
  static void apply(Run& run, const Delay& delay, std::uint64_t oldest) {
    if (delay.kind == Delay::Kind::step) run.take(delay.step);
    if (delay.kind == Delay::Kind::restart) run.restart(delay.node);
    for (std::size_t i = 0; i < delay.times; ++i) {
      const auto timer = std::ranges::find_if(run.steps(), [&](const Step& step) {
        return !step.from && step.node == delay.node && step.number != oldest;
      });
      if (timer == run.steps().end()) break;
      run.take(timer->number);
    }
    run.take(oldest);
  }

  // The first that leaves two outcomes well possible; else what leaves most doubt; else the first behind
  // which nobody has decided.
  Delay choose(std::uint64_t oldest) {
    std::optional<Delay> best;
    std::size_t most = 0;
    for (const Delay& delay : delays(oldest)) {
      Run then = run_->copy(++coins_);
      apply(then, delay, oldest);
      if (!then.decided().empty()) continue;
      const std::size_t left = doubt(then);
      if (best && left <= most) continue;
      best = delay;
      most = left;
      if (most > 1) break;
    }
    if (most != 0 && siege_.open == stages_) ++siege_.open;
    ++stages_;
    return best.value_or(Delay{});
  }

  std::vector<Delay> delays(std::uint64_t oldest) const {
    std::vector<Delay> out{{}};
    for (const Step& step : run_->steps()) {
      if (step.number != oldest && out.size() <= most_tried)
        out.push_back({.kind = Delay::Kind::step, .step = step.number});
    }
    for (std::uint32_t node = 0; node < run_->size(); ++node) {
      for (std::size_t times = 2; times <= longest_burst; times += 2)
        out.push_back({.kind = Delay::Kind::burst, .node = node, .times = times});
      if (restarts_left_ != 0) out.push_back({.kind = Delay::Kind::restart, .node = node});
    }
    return out;
  }

  // In how many futures something else is decided than in most others: in each one node is silent from now
  // on, and another one is served first.
  std::size_t doubt(const Run& from) {
    std::map<std::string, std::size_t> outcomes;
    for (std::uint32_t silent = 0; silent < from.size(); ++silent) {
      for (std::uint32_t served = 0; served < from.size(); ++served) {
        if (served == silent) continue;
        if (const std::string outcome = forecast(from.copy(++coins_), silent, served); !outcome.empty())
          ++outcomes[outcome];
      }
    }
    if (outcomes.size() < 2) return 0;
    return std::ranges::min_element(outcomes, {}, [](const auto& each) { return each.second; })->second;
  }

  // Time passes only where no message is left.
  static std::string forecast(Run run, std::uint32_t silent, std::uint32_t served) {
    for (std::size_t i = 0; i < far && run.decided().empty(); ++i) {
      const Step* next = nullptr;
      int rank = 0;
      for (const Step& step : run.steps()) {
        if (step.node == silent || step.from == silent) continue;
        const int of_step = !step.from ? 1 : step.node == served || step.from == served ? 3 : 2;
        if (of_step > rank) {
          rank = of_step;
          next = &step;
        }
      }
      if (next == nullptr) break;
      run.take(next->number);
    }
    return run.decided();
  }

  void note(const Delay& delay) {
    const std::array<std::uint64_t, 4> what{static_cast<std::uint64_t>(delay.kind), delay.step, delay.node,
                                            delay.times};
    siege_.hash = XXH3_64bits_withSeed(what.data(), sizeof what, siege_.hash);
  }

  Run* run_;
  Siege siege_;
  std::uint64_t restarts_left_;
  std::uint64_t stages_ = 0;
  std::uint64_t coins_ = 0;
};

template <class Run>
Siege siege_of(Run& run, const Standalone& protocol, std::uint64_t most_steps) {
  return Adversary<Run>(run, protocol.assumes.all_return).besiege(most_steps);
}

}  // namespace

std::expected<Siege, std::string> besiege(const Standalone& protocol, const Setup& setup,
                                          std::uint64_t most_steps, Trace* trace) {
  if (std::holds_alternative<agreement::Factory>(protocol.make)) {
    Configuration<agreement::Protocol, agreement::Settings, agreement::Factory> run(protocol, setup);
    if (!run.copyable()) return std::unexpected(std::string(protocol.name) + " can not be looked ahead in");
    run.record(trace);
    for (std::uint32_t i = 0; i < setup.nodes; ++i)
      run.ask(i, agreement::Propose{Bytes::copy(i == 0 ? "0" : "1")});
    return siege_of(run, protocol, most_steps);
  }
  if (!std::holds_alternative<atomic_commit::Factory>(protocol.make))
    return std::unexpected(std::string(protocol.name) + " decides nothing that could be kept open");
  Configuration<atomic_commit::Protocol, atomic_commit::Settings, atomic_commit::Factory> run(protocol,
                                                                                              setup);
  if (!run.copyable()) return std::unexpected(std::string(protocol.name) + " can not be looked ahead in");
  run.record(trace);
  atomic_commit::Begin begin{.tag = 1, .parts = {}};
  for (std::uint32_t i = 0; i < setup.nodes; ++i)
    begin.parts.push_back({NodeId(i + 1), Bytes::copy("its part")});
  run.ask(0, std::move(begin));
  return siege_of(run, protocol, most_steps);
}

}  // namespace quorate::sim::arena
