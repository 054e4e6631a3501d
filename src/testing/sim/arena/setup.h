// What a run in an arena is made of, and what came of it.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/bytes.h"
#include "sim/faults/faults.h"
#include "sim/kernel/clock.h"

namespace quorate::sim::arena {

// An arena's disks have no files to damage, its links keep no order, and it has no operators.
[[nodiscard]] constexpr FaultSet known_faults() {
  using enum FaultKind;
  return {loss,  duplication, reordering, delay, partition, one_way,   partial, flapping,
          drift, pause,       slow_disk,  crash, stop,      straggler, cut,     stall};
}
[[nodiscard]] inline std::expected<FaultSet, std::string> parse_harms(std::string_view list, FaultSet usual) {
  return FaultSet::parse(list, usual, known_faults(), known_faults());
}

struct Setup {
  std::uint64_t seed = 1;
  std::uint32_t nodes = 0;   // 0: the seed draws as many as the family's play allows
  std::uint32_t faulty = 0;  // how many may be down, gone or traitors at one time; 0: as many as are survived
  std::uint32_t expected = 0;  // so many the nodes are told to bear; 0: as many as are survived
  std::uint32_t traitors = 0;  // of them
  FaultSet harms;
  Duration round_trip = 10ms;  // what protocols expect; a message arrives within half of it, unless delayed
  Duration sync_time = 500us;  // of a disk, in the mean
  Duration troubled{};         // for so long things go wrong; 0: as the family's play has it
  Duration patience = 60s;     // after healing, for what must happen then
  std::uint64_t most_events = 5'000'000;
  std::map<std::string, std::string> options;  // the protocol's own, by name

  // For measurements, which say themselves how long things take: a message from one node to another (none: it
  // is lost), and a sync of a node's disk. Empty: drawn, as above.
  std::function<std::optional<Duration>(std::uint32_t from, std::uint32_t to, const Bytes& message)> link =
      {};
  std::function<Duration(std::uint32_t node)> disk = {};
};

struct Outcome {
  std::uint64_t seed = 0;
  std::string property;  // that was violated; empty: none
  std::string failure;   // in words
  std::uint64_t hash = 0;
  std::uint64_t events = 0;
  std::uint64_t messages = 0;
  std::uint64_t bytes = 0;   // of them
  std::uint64_t writes = 0;  // forced to a disk
  Moment done{};             // when all that was asked for had happened
  Moment healed{};
  Moment ended{};
  std::map<std::string, double> figures;  // the play's own measures, by name
  std::vector<Fault> plan;
  std::vector<std::string> struck;  // those of the plan that took effect, in words
  [[nodiscard]] bool ok() const { return property.empty(); }
};

}  // namespace quorate::sim::arena
