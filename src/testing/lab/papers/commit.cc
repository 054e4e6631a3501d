// What it costs to commit a transaction.
#include "core/atomic_commit.h"
#include "lab/experiment.h"
#include "lab/papers/paper.h"
#include "registry/standalone.h"

namespace quorate::lab {
namespace {

namespace ac = atomic_commit;

struct CommitCost {
  double messages = 0;
  double writes = 0;
  double delays = 0;
};

// Of a transaction with a part at each node, until all know its outcome. The first node coordinates it.
CommitCost of_commit(const char* name, std::uint32_t nodes, std::uint32_t faulty,
                     const char* votes = "plain") {
  constexpr Duration latency = 10ms;
  const auto& make = std::get<ac::Factory>(registry::find_standalone(name)->make);
  const std::vector<NodeId> members = members_of(nodes);
  Experiment<ac::Protocol> run(quiet(1, nodes, latency, 1us), [&](std::uint32_t node, Recovered recovered) {
    return make({.self = NodeId(node + 1),
                 .members = members,
                 .round_trip = latency * 100,
                 .faulty = faulty,
                 .options = {{"votes", votes}}},
                std::move(recovered));
  });
  Outcome before;
  Moment begun{};
  CommitCost cost;
  std::uint32_t know = 0;
  run.on_event([&](std::uint32_t node, const ac::Event& event) {
    if (const auto* asked = std::get_if<ac::AskVote>(&event)) run.ask(node, ac::Vote{asked->id, true, {}});
    if (!std::holds_alternative<ac::Outcome>(event) || ++know < nodes) return;
    const Outcome& now = run.so_far();
    cost = {
        static_cast<double>(now.messages - before.messages), static_cast<double>(now.writes - before.writes),
        std::round(static_cast<double>((run.now() - begun).count()) / static_cast<double>(latency.count()))};
    run.end();
  });
  run.run([&] {
    run.later(latency * 5, [&] {  // what each writes at its start is done
      before = run.so_far();
      begun = run.now();
      std::vector<ac::Part> parts;
      for (const NodeId member : members) parts.push_back({member, Bytes::copy("work")});
      run.ask(0, ac::Begin{1, std::move(parts)});
    });
  });
  return cost;
}

std::vector<Figure> run_commit_costs(const Values& values) {
  const std::uint32_t n = values.count("nodes");
  const std::uint32_t f = values.count("faulty");
  if (2 * f + 1 > n) throw BadSetting{fmt::format("faulty={} needs nodes={} or more", f, 2 * f + 1)};
  const CommitCost two_phase = of_commit("two_phase", n, f);
  const CommitCost paxos = of_commit("paxos_commit", n, f, "bundled");
  const CommitCost faster = of_commit("paxos_commit", n, f, "faster");
  const double databases = n;
  const double faults = f;
  return {{"two-phase commit: messages", 3 * databases - 3, two_phase.messages, 0},
          {"two-phase commit: forced writes", databases + 1, two_phase.writes, 0},
          {"Paxos Commit: messages", databases * (faults + 3) - 3, paxos.messages, 0},
          {"Paxos Commit: forced writes", databases + faults + 1, paxos.writes, 0},
          {"Faster Paxos Commit: messages", (databases - 1) * (2 * faults + 3), faster.messages, 0},
          {"Faster Paxos Commit: forced writes", databases + faults + 1, faster.writes, 0},
          {"Faster Paxos Commit: message delays saved", 1, paxos.delays - faster.delays, 0}};
}

}  // namespace

Paper commit_costs() {
  return {
      .name = "commit-costs",
      .title = "A commit that survives a crash costs a few more messages",
      .source = "Gray, Lamport, Consensus on Transaction Commit (2006), figure 8",
      .set_up =
          "N databases take part, and all vote yes. The coordinator and the acceptors share machines "
          "with them. Paxos Commit runs with votes=bundled and votes=faster. Counting ends when all know "
          "the outcome.",
      .tolerance = "None: these are counts.",
      .parameters = {Parameter::whole("nodes", "databases, N", "5", 3, 50),
                     Parameter::whole("faulty", "acceptors that may crash, F; at most (N-1)/2", "1", 1, 24)},
      .run = run_commit_costs};
}

}  // namespace quorate::lab
