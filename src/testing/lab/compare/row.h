// What a decision costs, and what becomes of decisions when something goes wrong: measured in runs of the
// real code, all under the same terms.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/regions.h"
#include "lab/experiment.h"
#include "lab/protocols.h"
#include "lab/sample.h"

namespace quorate::lab {

struct Terms {
  std::uint32_t nodes = 0;  // 0: as few as survive `faults`
  std::uint32_t faults = 1;
  Duration latency = 10ms;   // of a message
  Duration sync = 1ms;       // of a disk
  std::uint32_t seeds = 20;  // runs for each figure that depends on chance
  // The nodes stand there, in turn. Time-outs are still made of `latency`, which is then that of the longest
  // link.
  std::vector<Region> regions = {};

  void stand_in(std::vector<Region> those);
  [[nodiscard]] Duration latency_of(std::uint32_t from, std::uint32_t to) const;
  [[nodiscard]] Duration round_trip() const { return latency * 2 + sync; }
  [[nodiscard]] Duration watched() const { return round_trip() * 1500; }  // behind a trouble
};

enum class Trouble : std::uint8_t {
  none,
  leader_dies,  // or whoever was asked
  link_breaks,  // between it and another node
  slow,         // another node and its disk take twenty times as long
  lies,         // it tells one half of the others this, and the other half that
  loss,         // a fifth of all messages
  split,        // the network, into two halves
};
inline constexpr std::array<Trouble, 4> troubles{Trouble::leader_dies, Trouble::link_breaks, Trouble::slow,
                                                 Trouble::lies};

// How long clients wait for a decision at most.
struct Wait {
  enum class End : std::uint8_t {
    decided,
    never,  // as long as the run looked on
    apart,  // honest nodes decided differently
  };
  End end = End::never;
  double ms = 0;
};

// The same over many seeds.
struct Waits {
  Wait::End end = Wait::End::decided;  // the worst
  std::uint32_t runs = 0;
  std::uint32_t ended_so = 0;  // runs with the worst end
  Sample ms;                   // of the runs that decided

  void add(Wait one);
};

// Of one piece of news.
struct GossipCosts {
  Waits half_know;
  Waits all_know;
  Waits with_loss;      // until all know
  Waits crash_known;    // to all; no runs for a protocol that does not tell who is there
  double messages = 0;  // a node, until all know
  double bytes = 0;
  double at_rest = 0;  // messages a node and second
};

inline constexpr std::array<Trouble, 4> chain_troubles{Trouble::none, Trouble::leader_dies, Trouble::split,
                                                       Trouble::lies};

struct ChainCosts {
  double block_ms = 0;  // between two blocks
  double messages = 0;  // a block
  double bytes = 0;
  double stale = 0;  // the share of blocks that are not on the chain in the end
  std::array<Waits, chain_troubles.size()> until_final;  // for a payment, at all honest nodes
};

struct Row {
  Entry protocol;
  std::uint32_t nodes = 0;
  double delays = 0;                    // of messages, until who asked knows
  double messages = 0;                  // until all know
  std::map<std::string, double> kinds;  // of a log: the same messages, by their names
  double bytes = 0;
  double writes = 0;  // forced to a disk
  Sample latency_ms;
  std::optional<double> per_core;  // decisions a second; the one figure that differs from run to run
  std::array<Waits, troubles.size()> waits;
  // A protocol that makes no single decisions has one of these in place of the figures above.
  std::optional<GossipCosts> gossip;
  std::optional<ChainCosts> chain;

  [[nodiscard]] bool decides() const { return !gossip && !chain; }
};

[[nodiscard]] std::uint32_t nodes_under(const Terms& terms, const Entry& protocol);
[[nodiscard]] Row measure(const Entry& protocol, const Terms& terms, bool throughput);

// One for each kind of protocol; measure() chooses.
void measure_log(Row& row, const Terms& terms, bool throughput);
void measure_once(Row& row, const Terms& terms);
void measure_gossip(Row& row, const Terms& terms);
void measure_chain(Row& row, const Terms& terms);

// A world in which `trouble` is there while `struck` is true: it strikes the leader, its link to the node
// behind it, or that node.
[[nodiscard]] Setup world(const Terms& terms, std::uint32_t nodes, Trouble trouble, const bool& struck,
                          std::uint32_t leader = 0, std::uint64_t seed = 1);

}  // namespace quorate::lab
