#include "lab/compare/choice.h"

#include <algorithm>
#include <tuple>

#include <fmt/format.h>

#include "sim/arena/run.h"

namespace quorate::lab {
namespace {

constexpr std::uint32_t most_voters = 7;  // more cost each decision time, and survive hardly more

bool serves(const Entry& protocol, Want want) {
  if (protocol.log != nullptr) return want == Want::order;
  const auto& make = protocol.alone->make;
  switch (want) {
    case Want::order: return std::holds_alternative<byzantine_log::Factory>(make);
    case Want::value: return std::holds_alternative<agreement::Factory>(make);
    case Want::commit: return std::holds_alternative<atomic_commit::Factory>(make);
    case Want::news:
      return std::holds_alternative<dissemination::Factory>(make) && !protocol.alone->tells_members;
  }
  return false;
}

bool bears_liars(const Entry& protocol) {
  return protocol.log != nullptr ? protocol.log->faults == FaultModel::byzantine
                                 : protocol.alone->assumes.traitors;
}

// Empty: nothing speaks against it.
std::string against(const Entry& protocol, const Need& need, std::uint32_t voters) {
  if (need.liars && !bears_liars(protocol)) return "one node that lies is enough to break it";
  if (voters < protocol.nodes_for(1) && need.nodes >= protocol.nodes_for(1) && bears_liars(protocol))
    return "it needs more voters, to survive lies that you do not expect";
  if (voters < protocol.nodes_for(1))
    return fmt::format("it needs {} nodes to survive one fault", protocol.nodes_for(1));
  if (protocol.alone != nullptr && protocol.alone->assumes.synchronous)
    return "a late message can make it unsafe";
  return {};
}

// A protocol that blocks after a crash comes last. Then come latency, time to recover, and messages.
auto rank(const Candidate& each) {
  const Wait& dies = each.row.waits[0];
  return std::tuple(dies.end != Wait::End::decided, std::round(each.row.latency_ms * 10), std::round(dies.ms),
                    each.row.messages, each.spread.all_know_ms);
}

SpreadCost spread_of(const Entry& protocol, const Need& need) {
  Setup setup;
  setup.nodes = need.nodes;
  setup.round_trip = need.latency * 2;
  setup.troubled = need.latency;  // nothing goes wrong; one of the nodes publishes at once
  const Outcome outcome = sim::arena::run_seed(*protocol.alone, setup);
  return {static_cast<double>(outcome.done.count()) / 1e6,
          static_cast<double>(outcome.messages) / static_cast<double>(need.nodes)};
}

}  // namespace

Choice choose(const Need& need) {
  Choice choice;
  // Commit has a part at each node; news go to all; else a few decide for all.
  const bool all = need.want == Want::commit || need.want == Want::news;
  choice.voters = all ? need.nodes : std::min(need.nodes, most_voters);
  if (!all && !need.liars && choice.voters % 2 == 0)
    --choice.voters;  // an even one more survives nothing more
  for (const Entry& each : protocols()) {
    if (!serves(each, need.want)) continue;
    if (const std::string reason = against(each, need, choice.voters); !reason.empty()) {
      choice.out.push_back(fmt::format("{}: {}", each.name, reason));
      continue;
    }
    Candidate candidate;
    candidate.row.protocol = each;
    if (need.want == Want::news) {
      candidate.spread = spread_of(each, need);
    } else {
      candidate.row = measure(each, {.nodes = choice.voters, .latency = need.latency}, false);
    }
    choice.candidates.push_back(std::move(candidate));
  }
  std::ranges::stable_sort(choice.candidates, {}, rank);
  return choice;
}

}  // namespace quorate::lab
