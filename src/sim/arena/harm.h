// What may go wrong around a protocol that stands by itself. Which of it a protocol must bear is part of what
// it assumes (core/descriptor.h); the rest is for showing what it does not bear.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <string_view>
#include <vector>

#include "core/rng.h"
#include "sim/faults/faults.h"

namespace quorate::sim::arena {

using Harm = FaultKind;
using HarmSet = FaultSet;

// The kinds that an arena has, in the order in which a seed draws them. Its disks have no files to damage.
inline constexpr std::array harm_kinds{Harm::loss,      Harm::duplication, Harm::reordering, Harm::delay,
                                       Harm::partition, Harm::one_way,     Harm::crash,      Harm::stop,
                                       Harm::pause,     Harm::drift,       Harm::slow_disk,  Harm::straggler,
                                       Harm::cut};
[[nodiscard]] HarmSet all_harms();
[[nodiscard]] inline std::expected<HarmSet, std::string> parse_harms(std::string_view list, HarmSet usual) {
  return HarmSet::parse(list, usual, all_harms(), all_harms());
}

[[nodiscard]] constexpr bool cuts_links(Harm harm) {
  return harm == Harm::partition || harm == Harm::one_way || harm == Harm::cut;
}

// One thing that goes wrong for a while.
struct Trouble {
  Harm harm{};
  Moment begin{};
  Moment end{};
  std::uint32_t node = 0;  // of crash, stop, pause, one_way, slow_disk, cut
  std::vector<bool> side;  // of partition: who stands on the one side
  bool hears = false;      // of one_way
  double strength = 0;     // of loss, duplication, reordering, straggler
  std::uint32_t peer = 0;  // of cut: it does not hear `node`
  bool wide = false;       // of cut: in both directions; of slow_disk: at all nodes

  [[nodiscard]] bool cuts(std::uint32_t from, std::uint32_t to) const;
};

// Troubles of these kinds before `end`. Never more than `most_down` nodes are down or gone at one time.
[[nodiscard]] std::vector<Trouble> plan(Rng& rng, HarmSet harms, std::uint32_t nodes, std::uint32_t most_down,
                                        Moment end);
[[nodiscard]] std::string to_string(const Trouble& trouble);

}  // namespace quorate::sim::arena
