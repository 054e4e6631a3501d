#include <algorithm>
#include <variant>

#include "lab/compare/row.h"

namespace quorate::lab {

namespace {

template <class Factory>
bool made_by(const Entry& protocol) {
  return protocol.alone != nullptr && std::holds_alternative<Factory>(protocol.alone->make);
}

}  // namespace

void Waits::add(Wait one) {
  ++runs;
  if (one.end > end) ended_so = 0;
  end = std::max(end, one.end);
  if (one.end == end) ++ended_so;
  if (one.end == Wait::End::decided) ms.add(one.ms);
}

void Terms::stand_in(std::vector<Region> those) {
  regions = std::move(those);
  latency = {};
  for (const Region from : regions) {
    for (const Region to : regions) latency = std::max(latency, quorate::round_trip(from, to) / 2);
  }
}

Duration Terms::latency_of(std::uint32_t from, std::uint32_t to) const {
  if (regions.empty()) return latency;
  return quorate::round_trip(regions[from % regions.size()], regions[to % regions.size()]) / 2;
}

std::uint32_t nodes_under(const Terms& terms, const Entry& protocol) {
  constexpr std::uint32_t crowd = 50;  // among a few nodes, gossip shows nothing of its nature
  if (terms.nodes != 0) return terms.nodes;
  if (made_by<dissemination::Factory>(protocol)) return crowd;
  return static_cast<std::uint32_t>(protocol.nodes_for(terms.faults));
}

Setup world(const Terms& terms, std::uint32_t nodes, Trouble trouble, const bool& struck,
            std::uint32_t leader, std::uint64_t seed) {
  constexpr int slower = 20;
  const std::uint32_t other = (leader + 1) % nodes;
  Setup setup = quiet(seed, nodes, terms.latency, terms.sync);
  setup.link = [=, &struck, rng = Rng(~seed)](std::uint32_t from, std::uint32_t to,
                                              const Bytes&) mutable -> std::optional<Duration> {
    const bool cut = trouble == Trouble::link_breaks && std::minmax(from, to) == std::minmax(leader, other);
    const bool slow = trouble == Trouble::slow && (from == other || to == other);
    const bool lost =
        (trouble == Trouble::loss && rng.chance(.2)) || (trouble == Trouble::split && from % 2 != to % 2);
    if (struck && (cut || lost)) return std::nullopt;
    return terms.latency_of(from, to) * (struck && slow ? slower : 1);
  };
  setup.disk = [=, &struck](std::uint32_t node) {
    return struck && trouble == Trouble::slow && node == other ? terms.sync * slower : terms.sync;
  };
  return setup;
}

Row measure(const Entry& protocol, const Terms& terms, bool throughput) {
  Row row;
  row.protocol = protocol;
  row.nodes = nodes_under(terms, protocol);
  if (protocol.log != nullptr || made_by<byzantine_log::Factory>(protocol)) {
    measure_log(row, terms, throughput);
  } else if (made_by<dissemination::Factory>(protocol)) {
    measure_gossip(row, terms);
  } else if (made_by<chain::Factory>(protocol)) {
    measure_chain(row, terms);
  } else {
    measure_once(row, terms);
  }
  return row;
}

}  // namespace quorate::lab
