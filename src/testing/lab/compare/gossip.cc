// Gossip: one node publishes, and the news spreads.
#include <set>

#include "core/dissemination.h"
#include "lab/compare/row.h"

namespace quorate::lab {
namespace {

namespace ds = dissemination;

// A protocol that tells who is there carries the news in its publisher's state.
bool tells_of(const ds::Event& event, Trouble trouble) {
  const auto* peer = std::get_if<ds::PeerState>(&event);
  if (peer == nullptr) return true;
  if (peer->node != NodeId(1)) return false;
  return trouble == Trouble::leader_dies ? peer->standing == ds::Standing::dead
                                         : peer->state.view().contains("news");
}

struct Spreading {
  Wait half;
  Wait all;
  double messages = 0;
  double bytes = 0;
  double at_rest = 0;
};

// The news is that the first node has died, or else what it publishes.
Spreading spread_news(const Row& row, const Terms& terms, Trouble trouble, std::uint64_t seed) {
  const Duration settled = terms.round_trip() * 100;  // what nodes say at their start is mostly over
  const Duration rest = terms.round_trip() * 40;
  const std::vector<NodeId> members = members_of(row.nodes);
  bool struck = false;
  Experiment<ds::Protocol> run(
      world(terms, row.nodes, trouble, struck, 0, seed), [&](std::uint32_t node, Recovered recovered) {
        return std::get<ds::Factory>(row.protocol.alone->make)(
            {.self = NodeId(node + 1), .members = members, .round_trip = terms.round_trip()},
            std::move(recovered));
      });
  // Only those that tell who is there say anything special at their start.
  const Duration begin = (row.protocol.alone->tells_members ? settled : Duration()) + rest;
  Spreading out;
  Outcome before;
  std::set<std::uint32_t> know{0};
  run.on_event([&](std::uint32_t node, const ds::Event& event) {
    if (!struck || !tells_of(event, trouble) || !know.insert(node).second) return;
    const Wait now{Wait::End::decided, to_ms(run.now() - begin)};
    if (2 * know.size() >= row.nodes && out.half.end == Wait::End::never) out.half = now;
    if (know.size() < row.nodes) return;
    out.all = now;
    out.messages = static_cast<double>(run.so_far().messages - before.messages) / row.nodes;
    out.bytes = static_cast<double>(run.so_far().bytes - before.bytes) / row.nodes;
    run.end();
  });
  run.run([&] {
    run.later(begin - rest, [&] { before = run.so_far(); });
    run.later(begin, [&] {
      out.at_rest =
          static_cast<double>(run.so_far().messages - before.messages) / row.nodes / in_units(rest, 1s);
      before = run.so_far();
      struck = true;
      trouble == Trouble::leader_dies
          ? run.stop(0)
          : run.ask(0, ds::Publish{Bytes::literal("key"), Bytes::literal("news")});
    });
    run.later(begin + terms.watched(), [&] { run.end(); });
  });
  return out;
}

}  // namespace

void measure_gossip(Row& row, const Terms& terms) {
  GossipCosts costs;
  for (std::uint64_t seed = 1; seed <= terms.seeds; ++seed) {
    const Spreading calm = spread_news(row, terms, Trouble::none, seed);
    costs.half_know.add(calm.half);
    costs.all_know.add(calm.all);
    costs.messages += calm.messages / terms.seeds;
    costs.bytes += calm.bytes / terms.seeds;
    costs.at_rest += calm.at_rest / terms.seeds;
    costs.with_loss.add(spread_news(row, terms, Trouble::loss, seed).all);
    if (row.protocol.alone->tells_members)
      costs.crash_known.add(spread_news(row, terms, Trouble::leader_dies, seed).all);
  }
  row.gossip = std::move(costs);
}

}  // namespace quorate::lab
