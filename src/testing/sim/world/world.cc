#include "sim/world/world.h"

#include <algorithm>
#include <utility>

#include "sim/world/neighbours.h"
#include "sim/world/tuning.h"

namespace quorate::sim {

World::World(const Options& options, const WorkloadModel& model, std::uint64_t seed, Trace* trace)
    : run_(ByzantineLimits::draw_protocols(options, seed), model, seed, trace) {
  run_.stage.trace = trace;
  run_.stage.skeptic = &skeptic_;
  run_.stage.second = [this](Node& asked, const std::function<void(Node&)>& ask) {
    limits_.second(asked, ask);
  };
  run_.kernel.handshakes = options.edition >= 2;
  draw_tuning(run_);
  limits_.tune();
  draw_faults(run_, limits_);
  found_cluster();
}

// The processes go first: they give every open operation an end, which the clients write down.
World::~World() { run_.kernel.end_processes(); }

void World::found_cluster() {
  KeyspaceRun& main = run_.main;
  Stage& stage = run_.stage;
  const Options& options = run_.options;
  Rng rng = stage.rng.fork();
  // Even ones too: with one more and one less the quorums of four have no server in common.
  static constexpr std::uint32_t sizes[] = {3, 3, 5, 5, 4, 4, 2, 1};
  static constexpr std::uint32_t byzantine_sizes[] = {4, 4, 4, 4, 4, 5, 5, 7, 3, 2, 1};  // below 4, f is 0
  const std::uint32_t drawn = options.byzantine() ? byzantine_sizes[rng.below(std::size(byzantine_sizes))]
                                                  : sizes[rng.below(std::size(sizes))];
  // Most faults want a quorum that outlives one node.
  const bool together = options.pairs || !options.together.empty();
  const std::uint32_t count = options.nodes != 0 ? options.nodes : together ? std::max(drawn, 3U) : drawn;
  for (std::uint32_t i = 1; i <= count; ++i) main.initial.members.push_back({NodeId(i), Role::voter, {}});
  victims_.draw(rng, count, limits_.spare(count));
  // (Drawn apart, so that the other numbers of a seed are those of an ordinary run.)
  if (options.damaged_majority) victims_.draw_most(Rng(run_.seed ^ 0x4d41'4a4f'5249), count);
  stage.checks.founded(main.initial);
  limits_.founded(main.initial.members);
  for (std::uint32_t i = 0; i < count; ++i) {
    run_.nodes.push_back(std::make_unique<Node>(stage, add_machine(stage), main.initial));
  }
  const std::uint32_t keys = options.keys != 0 ? options.keys : static_cast<std::uint32_t>(rng.between(1, 4));
  const auto clients = static_cast<std::uint32_t>(rng.between(2, 8));
  const Duration think = run_.length * clients / std::max(options.operations, 1U) * 2 / 3;
  main.clients =
      std::make_unique<Clients>(stage, rng.fork(), clients, keys, think, options.operations,
                                [this](Rng& r) { return run_.main.any_to_ask(r, run_.plan.over()); });
  main.companion =
      stage.model.companion(stage, rng.fork(), [this](Rng& r) { return run_.main.any_node(r, true); });
  stage.companion = main.companion.get();
  if (main.companion) stage.checks.tell(*main.companion);
  supervisor_.arm_crash();
  add_neighbours(run_);
  for (auto& node : run_.nodes) supervisor_.start(node->machine());
  for (auto& keyspace : run_.keyspaces) keyspace.clients->begin();
  if (main.companion) main.companion->begin();
  stage.queue.push(run_.length, {EventKind::phase, 0, 0, 0, {}});
}

Result World::run() {
  while (run_.phase != Phase::over && !failure() && !run_.kernel.queue.empty()) {
    if (++events_ > run_.options.most_events) {
      run_.stage.checks.fail("termination", "the run does not end");
      break;
    }
    step();
  }
  for (auto& keyspace : run_.keyspaces) {
    if (!failure()) keyspace.final_checks(!recovery_.ended_waiting());
  }
  Result ended = result();
  if (!ended.ok && run_.stage.trace != nullptr) {
    Trace::Line(*run_.stage.trace, run_.kernel.now, "failure")
        .field("property", ended.property)
        .field("what", ended.failure);
  }
  return ended;
}

void World::step() {
  Kernel& kernel = run_.kernel;
  kernel.advance();
  for (auto& keyspace : run_.keyspaces) keyspace.stage.patience.look();
  dispatch(kernel.take());
  skeptic_.look();
  if (kernel.trace != nullptr)
    kernel.trace->links(kernel.now, kernel.network.cuts(static_cast<std::uint32_t>(run_.nodes.size())));
  supervisor_.look();
}

void World::dispatch(Event&& event) {
  const auto number = static_cast<std::uint32_t>(event.number);
  switch (event.kind) {
    case EventKind::client: return run_.keyspaces[event.group.value - 1].clients->wake(number);
    case EventKind::companion: return run_.main.companion->wake(number);
    case EventKind::ambush: return aims_.ambushes().due(event.number);
    case EventKind::skeptic: return skeptic_.due();
    case EventKind::phase: return run_.phase == Phase::faults ? heal() : recovery_.look();
    default: return injector_.dispatch(std::move(event));
  }
}

void World::heal() {
  recovery_.begin();
  for (const auto& node : run_.nodes) {
    if (node->up() && node->leader() == node->id()) leader_ = node->slot();
  }
  injector_.heal();
  recovery_.look_later();
}

std::optional<Verdict::Failure> World::failure() const {
  if (const auto& failed = run_.kernel.verdict.failure()) return failed;
  for (const auto& keyspace : run_.keyspaces) {
    if (const auto& failed = keyspace.stage.checks.failure())
      return Verdict::Failure{failed->property, run_.called(keyspace) + failed->what};
  }
  return std::nullopt;
}

Result World::result() const {
  const Stage& stage = run_.stage;
  const Clients& clients = *run_.main.clients;
  Result result;
  result.seed = run_.seed;
  result.plan = run_.plan.faults();
  result.faults = run_.plan.coverage().overlaps();
  result.leader = leader_;
  result.lasting = stage.lasting;
  result.hash = run_.kernel.hash;
  result.events = events_;
  result.simulated = stage.now;
  result.acknowledged = clients.acknowledged();
  result.unknown = clients.unknown();
  result.owed_under_faults = clients.owed_under_faults();
  result.epochs = stage.checks.epochs();
  result.successions = stage.checks.generation();
  result.signed_commands = stage.checks.signed_commands();
  result.rejoined = stage.rejoined;
  result.keyspaces = run_.keyspaces.size();
  supervisor_.report(result);
  recovery_.report(result);
  const auto failed = failure();
  result.ok = !failed;
  if (failed) {
    result.property = failed->property;
    result.failure = failed->what;
  }
  return result;
}

}  // namespace quorate::sim
