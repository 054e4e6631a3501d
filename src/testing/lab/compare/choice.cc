#include "lab/compare/choice.h"

#include <algorithm>
#include <array>

#include <fmt/format.h>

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

// Commit has a part at each node, and news go to all. Otherwise a few decide for all.
std::uint32_t voters_for(const Need& need) {
  if (need.want == Want::commit || need.want == Want::news) return need.nodes;
  const std::uint32_t most = std::min(need.nodes, most_voters);
  if (need.liars && (need.want != Want::order || most < 4)) return most;
  const std::uint32_t step = need.liars ? 3 : 2;  // nodes between two such sizes survive nothing more
  return most - (most - 1) % step;
}

// Most runs of a protocol lie in this range, and less is better. Two ranges that overlap tie.
struct Range {
  double low = 0;
  double high = 0;
};

// A client asks once in two round trips, which is a tenth of a recovery. No finer difference can be seen.
constexpr double negligible = 1.1;

Range range_of(const Sample& sample) { return {sample.quantile(.1), sample.quantile(.9) * negligible}; }

// What counts, the weightiest first.
std::array<Range, 4> merits(const Row& row) {
  const Waits& hardest = row.gossip ? row.gossip->with_loss : row.waits[0];
  const double blocks = hardest.end == Wait::End::decided ? 0 : 1;
  const double messages = row.gossip ? row.gossip->messages : row.messages;
  return {Range{blocks, blocks}, range_of(row.gossip ? row.gossip->all_know.ms : row.latency_ms),
          range_of(hardest.ms), Range{messages, messages * negligible}};
}

// Those that no other beats.
std::vector<Row> best_of(std::vector<Row> rows) {
  for (std::size_t i = 0; i < merits(rows.front()).size(); ++i) {
    double bar = merits(rows.front())[i].high;
    for (const Row& row : rows) bar = std::min(bar, merits(row)[i].high);
    std::erase_if(rows, [&](const Row& row) { return merits(row)[i].low > bar; });
  }
  return rows;
}

}  // namespace

Choice choose(const Need& need) {
  Choice choice;
  choice.voters = voters_for(need);
  std::vector<Row> rows;
  for (const Entry& each : protocols()) {
    if (!serves(each, need.want)) continue;
    if (const std::string reason = against(each, need, choice.voters); !reason.empty()) {
      choice.out.push_back(fmt::format("{}: {}", each.name, reason));
    } else {
      rows.push_back(
          measure(each, {.nodes = choice.voters, .latency = need.latency, .seeds = need.seeds}, false));
    }
  }
  while (!rows.empty()) {
    const auto place = static_cast<std::uint32_t>(choice.candidates.size() + 1);
    for (Row& best : best_of(rows)) {
      std::erase_if(rows, [&](const Row& row) { return row.protocol.name == best.protocol.name; });
      choice.candidates.push_back({std::move(best), place});
    }
  }
  return choice;
}

Cluster usual_cluster(Need need) {
  need.want = Want::order;
  const std::vector<Entry> all = protocols();
  const Entry& first = *std::ranges::find_if(
      all, [&](const Entry& each) { return in_server(each) && bears_liars(each) == need.liars; });
  return {first, std::max(voters_for(need), static_cast<std::uint32_t>(first.nodes_for(1)))};
}

}  // namespace quorate::lab
