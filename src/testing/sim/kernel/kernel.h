// What every run has, whatever its protocol: virtual time, a queue of events, a network, and machines. A
// workload puts tenants on the machines (tenant.h), and takes the events that are its own.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "check/fingerprint.h"
#include "sim/kernel/event_queue.h"
#include "sim/kernel/machine.h"
#include "sim/kernel/network.h"
#include "sim/kernel/verdict.h"
#include "sim/trace/trace.h"

namespace quorate::sim {

struct Kernel {
  Kernel(Rng of_network, Network::Conditions usual, Trace* lines)
      : network(of_network, usual), trace(lines) {}
  Kernel(const Kernel&) = delete;
  Kernel& operator=(const Kernel&) = delete;
  ~Kernel() = default;

  // Machines are told by their slot, from 0. Their nodes have the id slot + 1.
  Machine& add(Rng rng, Clock clock, std::unique_ptr<Drive> drive);
  void end_processes();  // before the tenants go: whatever waits for a node is told that it stops

  void advance() { now = queue.next_at(); }
  [[nodiscard]] Event take();    // the event that is due
  void dispatch(Event&& event);  // one of a machine
  void deliver(const Network::Fate& fate, const Event& frame);

  void note(std::uint64_t what) { hash = check::combine(hash, what); }

  Moment now{};
  EventQueue queue;
  Network network;
  std::vector<std::unique_ptr<Machine>> machines;
  Trace* trace;
  std::function<void(const std::string&)> narrator;  // hears of faults and deaths, if there is one
  Verdict verdict;                                   // of what is judged below the groups
  bool handshakes = false;           // nodes compare their keyspaces before they take each other's frames
  bool halts = false;                // a process said that it must stop, and nobody looked after it yet
  std::uint32_t losing_answers = 0;  // so many faults keep answers from reaching operators
  std::uint64_t stamps = 0;          // of processes and timers
  std::uint64_t hash = 0xcbf29ce484222325U;  // of all that happened
};

}  // namespace quorate::sim
