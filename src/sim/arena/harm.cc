#include "sim/arena/harm.h"

#include <algorithm>

#include <fmt/format.h>

namespace quorate::sim::arena {

namespace {

// Down at one time with another: both may not be where no more than `most` may.
std::uint32_t down_during(const std::vector<Trouble>& troubles, const Trouble& with) {
  std::uint32_t down = 0;
  for (const auto& each : troubles) {
    const bool away = each.harm == Harm::crash || each.harm == Harm::stop;
    down += away && each.node != with.node && each.begin < with.end && with.begin < each.end ? 1U : 0U;
  }
  return down;
}

Trouble draw(Rng& rng, Harm harm, std::uint32_t nodes, Moment end) {
  Trouble trouble;
  trouble.harm = harm;
  trouble.begin = rng.between(Duration(0), end * 3 / 4);
  trouble.end =
      harm == Harm::stop ? Moment::max() : trouble.begin + rng.between(Duration(1), end - trouble.begin);
  trouble.node = static_cast<std::uint32_t>(rng.below(nodes));
  trouble.hears = rng.chance(0.5);
  trouble.strength = static_cast<double>(rng.between(1, harm == Harm::loss ? 60 : 90)) / 100;
  if (harm == Harm::partition) {
    trouble.side.resize(nodes);
    for (std::uint32_t i = 0; i < nodes; ++i) trouble.side[i] = rng.chance(0.5);
  }
  if (harm == Harm::cut || harm == Harm::slow_disk) trouble.wide = rng.chance(0.5);
  if (harm == Harm::cut && nodes > 1)
    trouble.peer = (trouble.node + 1 + static_cast<std::uint32_t>(rng.below(nodes - 1))) % nodes;
  return trouble;
}

}  // namespace

bool Trouble::cuts(std::uint32_t from, std::uint32_t to) const {
  switch (harm) {
    case Harm::partition: return side[from] != side[to];
    case Harm::one_way: return hears ? from == node : to == node;
    case Harm::cut: return (from == node && to == peer) || (wide && from == peer && to == node);
    default: return false;
  }
}

HarmSet all_harms() {
  HarmSet all;
  for (const Harm harm : harm_kinds) all.add(harm);
  return all;
}

std::vector<Trouble> plan(Rng& rng, HarmSet harms, std::uint32_t nodes, std::uint32_t most_down, Moment end) {
  std::vector<Trouble> troubles;
  Rng apart(~Rng(rng).next());  // for the kinds behind drift: they do not change what else a seed draws
  bool behind_drift = false;
  for (const Harm harm : harm_kinds) {
    Rng& source = behind_drift ? apart : rng;
    behind_drift = behind_drift || harm == Harm::drift;
    const std::uint64_t times = source.below(4);  // drawn for each, so that one kind less changes no other
    Rng own = source.fork();
    if (!harms.has(harm)) continue;
    for (std::uint64_t n = 0; n < times; ++n) {
      Trouble trouble = draw(own, harm, nodes, end);
      const bool away = harm == Harm::crash || harm == Harm::stop;
      // Some go within a moment of each other: who heard the last words of the first may be the second.
      const auto others = std::ranges::find_if(
          troubles, [](const Trouble& each) { return each.harm == Harm::crash || each.harm == Harm::stop; });
      if (own.chance(0.3) && away && others != troubles.end()) {
        const Moment begin = std::min(others->begin + own.between(Duration(0), 10ms), end * 3 / 4);
        trouble.end = std::max(trouble.end, begin + 1ms);
        trouble.begin = begin;
      }
      if (!away || down_during(troubles, trouble) < most_down) troubles.push_back(std::move(trouble));
    }
  }
  return troubles;
}

std::string to_string(const Trouble& trouble) {
  const auto name = sim::to_string(trouble.harm);
  const auto ms = [](Moment at) { return static_cast<double>(at.count()) / 1e6; };
  std::string text = fmt::format("{} from {:.3f} ms", name, ms(trouble.begin));
  if (trouble.harm != Harm::stop) text += fmt::format(" to {:.3f} ms", ms(trouble.end));
  switch (trouble.harm) {
    case Harm::loss:
    case Harm::duplication:
    case Harm::reordering: return text + fmt::format(", {:.0f} %", trouble.strength * 100);
    case Harm::crash:
    case Harm::stop:
    case Harm::pause:
    case Harm::one_way: return text + fmt::format(", node {}", trouble.node + 1);
    case Harm::slow_disk:
      return text + (trouble.wide ? ", all nodes" : fmt::format(", node {}", trouble.node + 1));
    case Harm::cut:
      return text + fmt::format(", node {} {} node {}", trouble.node + 1, trouble.wide ? "and" : "to",
                                trouble.peer + 1);
    case Harm::partition: {
      text += ", nodes";
      for (std::size_t i = 0; i < trouble.side.size(); ++i) {
        if (trouble.side[i]) text += fmt::format(" {}", i + 1);
      }
      return text + " apart";
    }
    default: return text;
  }
}

}  // namespace quorate::sim::arena
