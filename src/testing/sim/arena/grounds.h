// The part of an arena that is the same for each family of protocols: its machines on the kernel, and the
// course of a run.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "sim/arena/harm.h"
#include "sim/arena/setup.h"
#include "sim/kernel/kernel.h"

namespace quorate::sim::arena {

// Nodes are told by their number from 0; the protocol knows them as NodeId(number + 1).
class Grounds {
 public:
  Grounds(Setup setup, Trace* trace);
  Grounds(const Grounds&) = delete;
  Grounds& operator=(const Grounds&) = delete;
  virtual ~Grounds() = default;

  Outcome run();

  // For plays.
  [[nodiscard]] const Setup& setup() const { return setup_; }
  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(actors_.size()); }
  [[nodiscard]] Moment now() const { return kernel_.now; }
  [[nodiscard]] Instant clock(std::uint32_t node) const { return machine(node).alarms().now(); }
  [[nodiscard]] Rng& rng() { return rng_; }
  [[nodiscard]] Outcome& outcome() { return outcome_; }
  [[nodiscard]] bool troubled() const { return !healed_; }
  [[nodiscard]] bool up(std::uint32_t node) const { return actors_[node].runs; }
  [[nodiscard]] bool gone(std::uint32_t node) const { return machine(node).gone(); }  // for good
  void call(Moment at, std::uint64_t number);
  void crash(std::uint32_t node, Duration down);  // now, whatever the setup says
  void stop(std::uint32_t node);
  void send_as(std::uint32_t node, const Send<Bytes>& send);  // it must be up
  void spare(std::uint32_t node) { harm_.spare(node); }       // no cut parts a traitor from anybody
  [[nodiscard]] std::vector<bool> sides() const { return harm_.sides(); }
  void fail(std::string property, std::string what);

 protected:
  [[nodiscard]] Machine& machine(std::uint32_t node) const { return *kernel_.machines[node]; }
  [[nodiscard]] Trace* trace() const { return kernel_.trace; }
  // A process dies anywhere, also within a step: how many of the step's effects are done.
  [[nodiscard]] std::size_t gets_done(std::uint32_t node, std::size_t effects);
  [[nodiscard]] bool dying(std::uint32_t node) const { return actors_[node].dying; }

 private:
  // Play has these, too.
  [[nodiscard]] virtual std::unique_ptr<node::Group> make(std::uint32_t node, node::Node& host,
                                                          KeyspaceId group, Recovered recovered) = 0;
  virtual void begin() = 0;
  virtual void called(std::uint64_t number) = 0;
  virtual void died(std::uint32_t node) = 0;
  virtual void started(std::uint32_t node) = 0;
  virtual void healed() = 0;
  [[nodiscard]] virtual bool done() const = 0;
  virtual void judge() = 0;
  [[nodiscard]] virtual bool carries(std::uint32_t from, const Send<Bytes>& send) = 0;
  [[nodiscard]] virtual bool reaches(std::uint32_t from, std::uint32_t to, bool answers) const = 0;
  // Of a node's protocol, for traces.
  [[nodiscard]] virtual std::string describe(std::uint32_t node) const = 0;
  [[nodiscard]] virtual std::string explain(std::uint32_t node, const Bytes& message) const = 0;

  static constexpr std::uint32_t nobody = UINT32_MAX;
  struct Actor final : Tenant {
    Actor(Grounds& its, std::uint32_t slot) : grounds(&its), number(slot) {}
    void configure(node::Config& config) override;
    void stopped() override;
    void sends(NodeId to, Bytes frame) override { grounds->send_as(number, {to, std::move(frame), {}}); }
    void arrives(const Event& frame) override;
    void appends(Ticket ticket, const std::vector<Write>& writes) override;
    void durable(Ticket upto) override;
    void turned() override;

    Grounds* grounds;
    std::uint32_t number;
    std::uint32_t asker = nobody;  // whose message it is at
    bool runs = false;
    bool dying = false;  // within the step that is under way
  };

  void loop();
  void dispatch(Event&& event);
  void start(std::uint32_t node);
  void restart(std::uint32_t node);
  [[nodiscard]] Network::Fate travel(std::uint32_t from, std::uint32_t to, const Bytes& message);
  [[nodiscard]] Duration sync_of(std::uint32_t node);

  Setup setup_;
  Rng rng_;
  Kernel kernel_;
  Harm harm_;
  KeyspaceId group_;
  std::deque<Actor> actors_;
  bool healed_ = false;
  Outcome outcome_;
};

}  // namespace quorate::sim::arena
