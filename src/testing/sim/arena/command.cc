#include "sim/arena/command.h"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <map>
#include <mutex>
#include <thread>

#include <fmt/format.h>

#include "sim/arena/adversary.h"
#include "sim/arena/options.h"
#include "sim/arena/run.h"
#include "sim/arena/shrink.h"
#include "sim/trace/trace_story.h"

namespace quorate::sim::arena {
namespace {

double ms(Duration d) { return static_cast<double>(d.count()) / 1e6; }

std::string line_of(const Outcome& outcome) {
  std::string line =
      fmt::format("seed {} {} hash={:016x} events={} messages={} bytes={} writes={} done={:.3f}ms",
                  outcome.seed, outcome.ok() ? "ok" : "FAILED", outcome.hash, outcome.events,
                  outcome.messages, outcome.bytes, outcome.writes, ms(outcome.done));
  for (const auto& [name, value] : outcome.figures) line += fmt::format(" {}={:.6g}", name, value);
  return line;
}

std::string json_of(const Outcome& outcome) {
  std::string text = fmt::format(
      R"({{"seed":{},"ok":{},"hash":"{:016x}","events":{},"messages":{},"bytes":{},"writes":{},"done_ms":{:.3f},"property":{},"failure":{})",
      outcome.seed, outcome.ok(), outcome.hash, outcome.events, outcome.messages, outcome.bytes,
      outcome.writes, ms(outcome.done), codec::detail::quote(outcome.property),
      codec::detail::quote(outcome.failure));
  for (const auto& [name, value] : outcome.figures) text += fmt::format(R"(,"{}":{:.6g})", name, value);
  return text + "}";
}

class Command {
 public:
  Command(const Standalone& protocol, const Arguments& arguments, Setup setup)
      : protocol_(&protocol), arguments_(&arguments), setup_(std::move(setup)) {}

  int replay() {
    setup_.seed = *arguments_->replay;
    if (arguments_->shrink) setup_ = shrink(*protocol_, setup_);
    Trace trace;
    head(trace);
    const Outcome outcome = run_seed(*protocol_, setup_, wants_trace() ? &trace : nullptr);
    if (wants_trace() && !show(trace)) return 2;
    if (!arguments_->diagram.empty()) return outcome.ok() ? 0 : 1;
    fmt::print("{}\n", arguments_->json ? json_of(outcome) : line_of(outcome));
    if (!arguments_->json) {
      if (arguments_->shrink)
        fmt::print("{}\n", outcome.ok() ? "it passes: there is nothing to shrink"
                                        : "the smallest that still fails: " + repeat(setup_));
      for (const std::string& fault : outcome.struck) fmt::print("  {}\n", fault);
      if (!outcome.ok()) fmt::print("FAILED {}: {}\n", outcome.property, outcome.failure);
    }
    return outcome.ok() ? 0 : 1;
  }

  // Whoever orders everything wants nobody to decide.
  int besieged() {
    setup_.seed = arguments_->replay.value_or(1);
    if (setup_.nodes == 0) setup_.nodes = 3;
    setup_.expected = most_faulty(*protocol_, setup_.nodes);
    constexpr std::uint64_t enough = 10'000;
    Trace trace;
    head(trace);
    const auto siege = besiege(*protocol_, setup_, enough, wants_trace() ? &trace : nullptr);
    if (!siege) {
      fmt::print(stderr, "quorate sim: {}\n", siege.error());
      return 2;
    }
    if (wants_trace() && !show(trace)) return 2;
    if (!arguments_->diagram.empty()) return 0;
    fmt::print(
        "{}: {} after {} steps, none of which waited for more than {} others; two outcomes were possible "
        "after the "
        "first {} decisions of the adversary; {} restarts; hash={:016x}\n",
        protocol_->name, siege->decided.empty() ? "nobody decided" : "somebody decided " + siege->decided,
        siege->steps, siege->longest_wait, siege->open, siege->restarts, siege->hash);
    return 0;
  }

  int sweep() {
    const auto began = std::chrono::steady_clock::now();
    if (arguments_->seconds > 0) end_ = began + std::chrono::duration<double>(arguments_->seconds);
    next_ = report_ = arguments_->first;
    std::vector<std::jthread> threads;
    for (unsigned i = 0; i < arguments_->jobs; ++i) threads.emplace_back([this] { work(); });
    threads.clear();
    const std::chrono::duration<double> seconds = std::chrono::steady_clock::now() - began;
    fmt::print("{}: {} seeds, {} passed, {} failed; {} messages, {:.1f} M events in {:.1f} s\n",
               protocol_->name, passed_ + failed_, passed_, failed_, messages_,
               static_cast<double>(events_) / 1e6, seconds.count());
    return failed_ == 0 ? 0 : 1;
  }

 private:
  [[nodiscard]] bool wants_trace() const {
    return !arguments_->trace.empty() || !arguments_->diagram.empty();
  }

  void head(Trace& trace) const {
    Trace::Line(trace, {}, "run")
        .field("title", fmt::format("{}, seed {}", protocol_->name, setup_.seed))
        .field("repeat", repeat(setup_));
  }

  // As a file, a diagram, or both.
  bool show(Trace& trace) const {
    const std::string text = trace.finish();
    if (!arguments_->diagram.empty()) {
      fmt::print("{}", draw(story_of(text, rows_of_a_diagram), arguments_->diagram));
    }
    if (arguments_->trace.empty()) return true;
    std::ofstream file(arguments_->trace, std::ios::binary);
    file << text;
    file.close();
    if (!file) fmt::print(stderr, "cannot write {}\n", arguments_->trace);
    return static_cast<bool>(file);
  }

  void work() {
    for (;;) {
      Setup setup = setup_;
      {
        const std::scoped_lock lock(mutex_);
        if (next_ > arguments_->last || failed_ >= arguments_->most_failures) return;
        if (next_ != arguments_->first && std::chrono::steady_clock::now() > end_) return;
        setup.seed = next_++;
      }
      Outcome outcome = run_seed(*protocol_, setup);
      if (outcome.ok() && arguments_->twice && run_seed(*protocol_, setup).hash != outcome.hash) {
        outcome.property = "determinism";
        outcome.failure = "two runs differ";
      }
      const std::scoped_lock lock(mutex_);
      finished_.emplace(outcome.seed, std::move(outcome));
      for (auto at = finished_.find(report_); at != finished_.end(); at = finished_.find(++report_)) {
        took(at->second);
        finished_.erase(at);
      }
    }
  }

  void took(const Outcome& outcome) {  // in the order of the seeds
    if (failed_ >= arguments_->most_failures) return;
    outcome.ok() ? ++passed_ : ++failed_;
    events_ += outcome.events;
    messages_ += outcome.messages;
    if (arguments_->json && !arguments_->coverage) fmt::print("{}\n", json_of(outcome));
    if (arguments_->verbose && !arguments_->json) fmt::print("{}\n", line_of(outcome));
    if (!outcome.ok()) {
      Setup setup = setup_;
      setup.seed = outcome.seed;
      if (arguments_->shrink) setup = shrink(*protocol_, setup);
      fmt::print("FAILED {} at {:.3f} ms: {} | {}\n", outcome.property, ms(outcome.ended), outcome.failure,
                 repeat(setup));
    }
    std::fflush(stdout);
  }

  // The command line that repeats a run.
  [[nodiscard]] std::string repeat(const Setup& setup) const {
    std::string text = fmt::format("quorate sim --protocol {} --seeds {}", protocol_->name, setup.seed);
    if (!arguments_->adversary.empty()) text += " --adversary " + arguments_->adversary;
    if (setup.harms != borne_by(*protocol_)) text += " --faults " + setup.harms.str();
    if (setup.nodes != 0) text += fmt::format(" --nodes {}", setup.nodes);
    if (setup.faulty != 0) text += fmt::format(" --faulty {}", setup.faulty);
    if (setup.traitors != 0) text += fmt::format(" --traitors {}", setup.traitors);
    for (const auto& [name, value] : setup.options) text += fmt::format(" --option {}={}", name, value);
    return text;
  }

  const Standalone* protocol_;
  const Arguments* arguments_;
  Setup setup_;
  std::mutex mutex_;
  std::uint64_t next_ = 0;
  std::uint64_t report_ = 0;
  std::map<std::uint64_t, Outcome> finished_;
  std::uint64_t passed_ = 0;
  std::uint64_t failed_ = 0;
  std::uint64_t events_ = 0;
  std::uint64_t messages_ = 0;
  std::chrono::time_point<std::chrono::steady_clock, std::chrono::duration<double>> end_ =
      decltype(end_)::max();
};

int refuse(const std::string& problem) {
  fmt::print(stderr, "quorate sim: {}\nquorate sim --help tells more\n", problem);
  return 2;
}

}  // namespace

int command(const Standalone& protocol, const Arguments& arguments) {
  Setup setup;
  const auto harms = parse_harms(arguments.faults == "all" ? "usual" : arguments.faults, borne_by(protocol));
  if (!harms) return refuse(harms.error());
  setup.harms = *harms;
  setup.nodes = arguments.options.nodes;
  setup.faulty = arguments.faulty;
  setup.traitors = arguments.traitors;
  for (const std::string& option : arguments.own_options) {
    if (const auto added = add_option(protocol, option, setup.options); !added) return refuse(added.error());
  }
  Command command(protocol, arguments, std::move(setup));
  if (!arguments.adversary.empty()) {
    if (arguments.adversary != "flp")
      return refuse("no adversary is called " + arguments.adversary + "; there is: flp");
    return command.besieged();
  }
  if (!arguments.diagram.empty() && !arguments.replay)
    return refuse("--diagram wants --replay SEED: it is of one run");
  return arguments.replay ? command.replay() : command.sweep();
}

}  // namespace quorate::sim::arena
