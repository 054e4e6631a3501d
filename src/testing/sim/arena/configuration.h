// All there is of a run at one moment, as FLP's proof has it: the nodes, and the steps that can be taken
// next. It can be copied, to see what would come of a step. Disks are never late, and clocks show what they
// are made to.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/standalone.h"
#include "registry/copies.h"
#include "sim/arena/setup.h"
#include "sim/trace/trace.h"

namespace quorate::sim::arena {

struct Step {                // a message arrives, or a timer fires
  std::uint64_t number = 0;  // in the order in which they became possible
  std::uint64_t since = 0;   // after so many steps
  std::uint32_t node = 0;
  std::optional<std::uint32_t> from;  // of a message
  Bytes message;
  TimerId timer = {};
  Instant at = {};
};

template <class D, class Settings, class Factory>
class Configuration {
 public:
  Configuration(const Standalone& protocol, const Setup& setup)
      : protocol_(&protocol), setup_(&setup), rng_(setup.seed), nodes_(setup.nodes) {
    for (std::uint32_t i = 0; i < setup.nodes; ++i) start(i);
  }

  // With other coins: nobody knows those to come.
  [[nodiscard]] Configuration copy(std::uint64_t coins) const { return Configuration(*this, coins); }

  [[nodiscard]] const std::vector<Step>& steps() const { return steps_; }  // the oldest first
  [[nodiscard]] std::uint64_t taken() const { return taken_; }
  [[nodiscard]] const std::string& decided() const { return decided_; }  // by somebody
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(nodes_.size()); }
  [[nodiscard]] bool copyable() const {
    return registry::copy_of(*protocol_, *nodes_.front().protocol) != nullptr;
  }
  void record(Trace* trace) {
    trace_ = trace;
    for (std::uint32_t i = 0; trace != nullptr && i < size(); ++i)
      Trace::Line(*trace, now(), "start").field("node", i + 1);
  }

  void ask(std::uint32_t node, typename D::Request request) {
    input(node, Ask<typename D::Request>{std::move(request)});
  }

  // False if there is no such step any more: its timer was set anew.
  bool take(std::uint64_t number) {
    const auto at = std::ranges::find(steps_, number, &Step::number);
    if (at == steps_.end()) return false;
    Step step = std::move(*at);
    steps_.erase(at);
    ++taken_;
    if (!step.from) {
      nodes_[step.node].clock = std::max(nodes_[step.node].clock, step.at);
      input(step.node, TimerFired{step.timer});
      return true;
    }
    if (trace_ != nullptr)
      Trace::Line(*trace_, now(), "deliver")
          .field("node", step.node + 1)
          .field("from", *step.from + 1)
          .json("message", nodes_[step.node].protocol->explain(step.message));
    input(step.node, Receive<Bytes>{NodeId(*step.from + 1), std::move(step.message)});
    return true;
  }

  // It crashes, and comes back with what it wrote.
  void restart(std::uint32_t node) {
    if (trace_ != nullptr)
      Trace::Line(*trace_, now(), "down").field("node", node + 1).field("reason", "it crashed");
    std::erase_if(steps_, [&](const Step& step) { return !step.from && step.node == node; });
    start(node);
  }

 private:
  struct Node {
    std::unique_ptr<D> protocol;
    Instant clock{1h};
    std::map<RecordKey, Bytes> records;
    Ticket durable;
  };

  Configuration(const Configuration& of, std::uint64_t coins)
      : protocol_(of.protocol_),
        setup_(of.setup_),
        rng_(coins),
        steps_(of.steps_),
        numbers_(of.numbers_),
        taken_(of.taken_),
        decided_(of.decided_) {
    for (const Node& node : of.nodes_)
      nodes_.push_back(
          {registry::copy_of(*protocol_, *node.protocol), node.clock, node.records, node.durable});
  }

  void start(std::uint32_t i) {
    Settings settings;
    settings.self = NodeId(i + 1);
    for (std::uint32_t member = 0; member < size(); ++member) settings.members.emplace_back(member + 1);
    settings.round_trip = setup_->round_trip;
    settings.faulty = setup_->expected;
    settings.options = setup_->options;
    Node& node = nodes_[i];
    node.durable = {};
    if (trace_ != nullptr) Trace::Line(*trace_, now(), "start").field("node", i + 1);
    node.protocol = std::get<Factory>(protocol_->make)(settings, Recovered{node.records, {}, {}});
    Env env{node.clock, rng_};
    node.protocol->start(env);
    settle(i);
  }

  void input(std::uint32_t node, typename D::In&& in) {
    Env env{nodes_[node].clock, rng_};
    nodes_[node].protocol->step(env, std::move(in));
    settle(node);
    if (trace_ != nullptr) trace_->state(now(), node + 1, nodes_[node].protocol->describe());
  }

  // All that the node wants now, and what comes of that at itself.
  void settle(std::uint32_t i) {
    Node& node = nodes_[i];
    Env env{node.clock, rng_};
    for (auto effects = node.protocol->take(); !effects.empty(); effects = node.protocol->take()) {
      std::vector<typename D::Request> answers;
      bool wrote = false;
      for (auto& effect : effects) {
        if (auto* send = std::get_if<Send<Bytes>>(&effect)) {
          add({.node = static_cast<std::uint32_t>(send->to.value - 1),
               .from = i,
               .message = std::move(send->message)});
        } else if (auto* set = std::get_if<SetTimer>(&effect)) {
          cancel(i, set->id);
          add({.node = i, .from = {}, .message = {}, .timer = set->id, .at = set->at});
        } else if (const auto* cancelled = std::get_if<CancelTimer>(&effect)) {
          cancel(i, cancelled->id);
        } else if (const auto* persist = std::get_if<Persist>(&effect)) {
          wrote = true;
          node.durable = std::max(node.durable, persist->ticket);
          for (const Write& write : persist->writes) {
            if (const auto* put = std::get_if<PutRecord>(&write)) keep(node, *put);
          }
        } else {
          happened(i, std::get<Emit<typename D::Event>>(effect).event, answers);
        }
      }
      if (wrote) node.protocol->step(env, Persisted{node.durable});
      for (auto& answer : answers) node.protocol->step(env, Ask<typename D::Request>{std::move(answer)});
    }
  }

  static void keep(Node& node, const PutRecord& put) {
    if (put.value.empty()) {
      node.records.erase(put.key);
    } else {
      node.records[put.key] = put.value;
    }
  }
  void add(Step step) {
    step.number = ++numbers_;
    step.since = taken_;
    steps_.push_back(std::move(step));
  }
  void cancel(std::uint32_t node, TimerId timer) {
    std::erase_if(steps_,
                  [&](const Step& step) { return !step.from && step.node == node && step.timer == timer; });
  }

  void happened(std::uint32_t node, const agreement::Event& event,
                std::vector<agreement::Request>& /*answers*/) {
    decide(node, std::get<agreement::Decided>(event).value.str());
  }
  // Everybody can do its part of the transaction.
  void happened(std::uint32_t node, const atomic_commit::Event& event,
                std::vector<atomic_commit::Request>& answers) {
    if (const auto* asked = std::get_if<atomic_commit::AskVote>(&event))
      answers.emplace_back(atomic_commit::Vote{asked->id, true, {}});
    const auto* outcome = std::get_if<atomic_commit::Outcome>(&event);
    if (outcome == nullptr) return;
    decide(node, outcome->committed ? "commit" : "abort");
    answers.emplace_back(atomic_commit::Done{outcome->id});
  }
  void decide(std::uint32_t node, const std::string& value) {
    decided_ = value;
    if (trace_ != nullptr)
      Trace::Line(*trace_, now(), "event").field("node", node + 1).json("what", "\"decides " + value + "\"");
  }
  [[nodiscard]] Moment now() const { return Moment(1ms) * static_cast<std::int64_t>(taken_); }

  const Standalone* protocol_;
  const Setup* setup_;
  Trace* trace_ = nullptr;
  Rng rng_;
  std::vector<Node> nodes_;
  std::vector<Step> steps_;
  std::uint64_t numbers_ = 0;
  std::uint64_t taken_ = 0;
  std::string decided_;
};

}  // namespace quorate::sim::arena
