// What `quorate sim far` measures, and what the tests hold to the aims of docs/guide/far-apart.md. Time is
// simulated: links and disks take time, processors take none.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "sim/far/expanse.h"

namespace quorate::sim::far {

struct Outcome {
  std::uint64_t needless = 0;  // elections while the leader ran and was reached
  Duration usual{};            // the median of what the trial times
  Duration worst{};
  Duration sum{};
  Duration ideal{};  // what the links alone take, where the trial knows
  double share = 0;  // of the requests: those that were served as the trial wants
  std::string failure = {};
};

[[nodiscard]] std::vector<Region> five_regions();

// Clients write at each member. Times the commits at the leader, once that is placed.
[[nodiscard]] Outcome steady(const Setup& setup, Duration length, Duration between_writes);

// Times the wait for the next write, after each of so many ends of a leader.
enum class End : std::uint8_t { killed, blacked_out };
[[nodiscard]] Outcome failover(const Setup& setup, End end, unsigned times);

// Round trips wander between 1 and 200 ms, and jump. Leaders end in both ways, by turns.
[[nodiscard]] Outcome weather(const Setup& setup, unsigned times);

// Of "Omni-Paxos: Breaking the Barriers of Partial Connectivity" (EuroSys 2023, §2). Times the wait for the
// first write that the well connected member is asked for. `needless` counts the elections after that.
enum class Partition : std::uint8_t { quorum_loss, constrained_election, chain };
[[nodiscard]] Outcome partial(Setup setup, Partition partition);

// All links are so. Times the writes at the leader; `share` of them are acknowledged.
[[nodiscard]] Outcome bad_links(const Setup& setup, Network::Way way, Duration length, std::size_t bytes);

// Reads of at most 200 ms staleness at each member; `share` of them wait for nothing.
[[nodiscard]] Outcome near_reads(const Setup& setup, Duration length);

}  // namespace quorate::sim::far
