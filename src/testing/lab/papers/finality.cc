// How soon blocks are final where stake decides, and how many failed or lying nodes that bears.
#include <set>

#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "registry/standalone.h"
#include "sim/arena/keys.h"

namespace quorate::lab {
namespace {

struct Finality {
  Sample blocks;                     // on top of a block when it becomes final
  Sample seconds;                    // from its making until then
  std::set<std::uint64_t> disputed;  // heights with two final blocks
  std::set<NodeId> slashed;
};

// The first nodes have failed, and the next ones lie. The last node is honest, and its view is measured.
Finality watch_finality(const char* name, const Values& values, std::uint32_t failed) {
  const Standalone& protocol = *registry::find_standalone(name);
  const std::uint32_t nodes = values.count("nodes");
  if (failed + values.count("liars") >= nodes)
    throw BadSetting{"failed and liars together must be below nodes"};
  std::vector<bool> lies(nodes);
  std::fill_n(lies.begin() + failed, values.count("liars"), true);
  const sim::arena::Keys keys(1, lies);
  const Duration slot = from_ms(values["slot"] * 1000);
  Experiment<chain::Protocol> run(quiet(1, nodes, slot / 20), [&](std::uint32_t node, Recovered recovered) {
    if (node < failed) return std::unique_ptr<chain::Protocol>();
    return std::get<chain::Factory>(lies[node] ? protocol.make_traitor : protocol.make)(
        {.self = NodeId(node + 1),
         .members = members_of(nodes),
         .stakes = {},
         .round_trip = slot / 4,  // both protocols take four for a slot
         .genesis = run.genesis(node),
         .keys = keys.of(node),
         .options = {{"producers", std::to_string(nodes)}}},
        std::move(recovered));
  });
  Finality out;
  std::map<Bytes, Moment> made;
  std::map<std::uint64_t, Bytes> finals;
  std::uint64_t height = 0;
  run.on_event([&](std::uint32_t node, const chain::Event& event) {
    if (const auto* extended = std::get_if<chain::Extended>(&event)) {
      made.try_emplace(extended->id, run.now());
      if (node + 1 == nodes) height = extended->height;
    }
    if (lies[node]) return;
    if (const auto* slashed = std::get_if<chain::Slashed>(&event)) out.slashed.insert(slashed->node);
    const auto* final = std::get_if<chain::Final>(&event);
    if (final == nullptr) return;
    if (finals.try_emplace(final->height, final->id).first->second != final->id)
      out.disputed.insert(final->height);
    const auto at = made.find(final->id);
    if (node + 1 != nodes || at == made.end()) return;
    out.blocks.add(static_cast<double>(height - final->height));
    out.seconds.add(to_ms(run.now() - at->second) / 1000);
  });
  run.run([&] { run.later(slot * values.count("slots"), [&] { run.end(); }); });
  return out;
}

// Both papers say that nothing becomes final while more than a third is away, and that less than a third of
// liars can not make two blocks final.
void add_finality(std::vector<Figure>& figures, const Values& values, std::uint32_t failed,
                  const Finality& ours) {
  const std::string of = fmt::format("{} failed: ", failed);
  const double nodes = values["nodes"];
  figures.push_back(
      {of + "final blocks", only_if(3 * failed > nodes, 0), static_cast<double>(ours.blocks.size())});
  if (ours.blocks.size() != 0) {
    figures.push_back(mean_of(of + "blocks on top of a final one", ours.blocks));
    figures.push_back(mean_of(of + "seconds until a block is final", ours.seconds));
  }
  if (values["liars"] != 0)
    figures.push_back({of + "heights with two final blocks", only_if(3 * values["liars"] < nodes, 0),
                       static_cast<double>(ours.disputed.size())});
}

std::vector<Figure> run_stake_finality(const Values& values) {
  std::vector<Figure> figures;
  for (const std::uint32_t failed : values.counts("failed")) {
    const Finality ours = watch_finality("pos", values, failed);
    add_finality(figures, values, failed, ours);
    if (values["liars"] != 0)
      figures.push_back({fmt::format("{} failed: validators that lost their stake", failed),
                         {},
                         static_cast<double>(ours.slashed.size())});
  }
  return figures;
}

std::vector<Figure> run_irreversibility(const Values& values) {
  std::vector<Figure> figures;
  for (const std::uint32_t failed : values.counts("failed")) {
    const Finality ours = watch_finality("dpos", values, failed);
    add_finality(figures, values, failed, ours);
    if (ours.blocks.size() == 0) continue;
    const bool published = failed == 0 && values["liars"] == 0 && values.count("nodes") % 3 == 0;
    figures.push_back({fmt::format("{} failed: fewest blocks on top", failed),
                       only_if(published, values["nodes"] * 4 / 3), ours.blocks.quantile(0)});
  }
  return figures;
}

}  // namespace

Paper stake_finality() {
  return {.name = "stake-finality",
          .title = "Checkpoints become final while two thirds of the stake vote",
          .source = "Buterin, Griffith, Casper the Friendly Finality Gadget (2017)",
          .set_up =
              "Nodes of proof of stake with equal stakes. Every fourth block is a checkpoint. Liars propose "
              "twice and vote twice.",
          .tolerance = "None: these are counts.",
          .parameters = {Parameter::whole("nodes", "validators", "10", 2, 100),
                         Parameter::whole("failed", "validators that are away", "0,3,4", 0, 99).several(),
                         Parameter::whole("liars", "validators that lie", "0", 0, 99),
                         Parameter::real("slot", "the time for one block, seconds", "12", .1, 60),
                         Parameter::whole("slots", "the length of the run", "200", 10, 1000).quickly("40")},
          .run = run_stake_finality};
}

Paper irreversibility() {
  return {.name = "irreversibility",
          .title = "A block is irreversible after two thirds of the delegates have confirmed twice",
          .source =
              "Larimer, DPOS Consensus Algorithm: The Missing White Paper (2017); for the 4n/3 turns of EOS, "
              "codetd.com/en/article/12201703",
          .set_up =
              "Nodes of delegated proof of stake take turns, with one block a turn. The published count "
              "assumes a fixed order. Ours is shuffled every three rounds, which delays some blocks. So the "
              "fewest blocks are compared.",
          .tolerance = "None: these are counts.",
          .parameters =
              {Parameter::whole("nodes", "delegates, n", "21", 2, 100).quickly("9"),
               Parameter::whole("failed", "delegates that are away", "0,6,8", 0, 99).several().quickly("0,4"),
               Parameter::whole("liars", "delegates that produce two blocks a turn", "0", 0, 99),
               Parameter::real("slot", "the time for one turn, seconds", "3", .1, 60),
               Parameter::whole("slots", "the length of the run", "200", 10, 1000).quickly("50")},
          .run = run_irreversibility};
}

}  // namespace quorate::lab
