// How the number of nodes bears on a log: the sizes of its quorums, and its throughput.
#include "lab/papers/log_cluster.h"
#include "lab/papers/paper.h"
#include "registry/registry.h"
#include "registry/variants.h"

namespace quorate::lab {
namespace {

// Whether `alive` nodes commit a command after all others have crashed.
bool commits(const replicated_log::Factory& make, std::uint32_t nodes, std::uint32_t alive,
             bool leader_lives) {
  LogExperiment run(quiet(1, nodes, 1ms), [&](std::uint32_t node, Recovered recovered) {
    return make(voter_settings(node, nodes), std::move(recovered));
  });
  std::uint32_t leader = 0;
  bool committed = false;
  run.on_event([&](std::uint32_t node, const replicated_log::Event& event) {
    if (begins_to_lead(node, event)) leader = node;
    committed = committed || commands_in(event) != 0;
  });
  run.run([&] {
    run.later(2s, [&] {
      for (std::uint32_t i = 0; i < nodes - alive; ++i)
        run.stop((leader + i + (leader_lives ? 1 : 0)) % nodes);
    });
    run.later(leader_lives ? 2001ms : 5s,
              [&] { run.ask(leader, replicated_log::Propose{1, {Bytes::literal("x")}}); });
    run.later(6s, [&] { run.end(); });
  });
  return committed;
}

std::vector<Figure> run_flexible_quorums(const Values& values) {
  const auto nodes = static_cast<std::uint32_t>(values.count("nodes"));
  std::vector<Figure> figures;
  for (std::uint32_t accept = 2; 2 * accept <= nodes + 1; ++accept) {
    const auto fewest = [&](bool leader_lives) {
      std::uint32_t alive = 1;
      while (alive < nodes && !commits(registry::flexible_paxos(accept), nodes, alive, leader_lives)) ++alive;
      return static_cast<double>(alive);
    };
    const double q2 = accept;
    figures.push_back({fmt::format("Q2 = {}: fewest nodes that commit", accept), q2, fewest(true), 0});
    figures.push_back(
        {fmt::format("Q2 = {}: fewest that replace the leader", accept), nodes - q2 + 1, fewest(false), 0});
  }
  return figures;
}

// The bytes that the busiest server of a ZAB ensemble sends for each committed write.
double bytes_per_write(std::uint32_t nodes, std::size_t size) {
  constexpr std::size_t writes = 200;
  std::vector<double> sent(nodes);
  Setup setup = quiet(1, nodes, {}, 1ms);
  setup.link = [&](std::uint32_t from, std::uint32_t, const Bytes& message) {
    sent[from] += static_cast<double>(message.size());
    return Duration(100us);
  };
  LogExperiment run(setup, [&](std::uint32_t node, Recovered recovered) {
    return (*registry::find("zab"))->make(voter_settings(node, nodes), std::move(recovered));
  });
  std::uint32_t leader = 0;
  std::size_t committed = 0;  // summed over the servers
  run.on_event([&](std::uint32_t node, const replicated_log::Event& event) {
    if (begins_to_lead(node, event)) leader = node;
    committed += commands_in(event);
    if (committed == writes * nodes) run.end();
  });
  run.run([&] {
    run.later(2s, [&] {
      std::ranges::fill(sent, 0);
      for (std::uint64_t id = 1; id <= writes; ++id)
        run.ask(leader, replicated_log::Propose{id, {Bytes::adopt(std::string(size, 'x'))}});
    });
    run.later(10s, [&] { run.end(); });
  });
  return std::ranges::max(sent) * nodes / static_cast<double>(committed);
}

std::vector<Figure> run_ensemble_size(const Values& values) {
  struct Row {
    std::uint32_t servers;
    double reads, writes;  // thousands a second
  };
  const auto thousands = [&](double bytes) {
    return 1000 / (values["request"] + bytes * 8 / values["mbit"]);
  };
  std::vector<Figure> figures;
  for (const Row& row :
       {Row{3, 87, 21}, Row{5, 165, 18}, Row{7, 257, 14}, Row{9, 296, 12}, Row{13, 460, 8}}) {
    figures.push_back({fmt::format("{} servers: 1000 writes/s", row.servers), row.writes,
                       thousands(bytes_per_write(row.servers, values.count("bytes"))), row.writes * .27});
    figures.push_back({fmt::format("{} servers: 1000 reads/s (calculated)", row.servers), row.reads,
                       row.servers * thousands(values["bytes"]), row.reads * .27});
  }
  return figures;
}

}  // namespace

Paper flexible_quorums() {
  return {.name = "flexible-quorums",
          .title = "Paxos needs no majorities, only Q1 + Q2 > n",
          .source = "Howard, Malkhi, Spiegelman, Flexible Paxos (2016)",
          .set_up =
              "Multi-Paxos chooses values with Q2 acceptors. Nodes crash, with or without the leader. The "
              "others then try to commit a command.",
          .tolerance = "None: these are counts.",
          .parameters = {{"nodes", "acceptors, n", 7, 5, 3, 15}},
          .run = run_flexible_quorums};
}

Paper ensemble_size() {
  return {.name = "ensemble-size",
          .title = "More ZooKeeper servers give more reads and fewer writes",
          .source = "Hunt, Konar, Junqueira, Reed, ZooKeeper (2010), table 1",
          .set_up =
              "A cost model stands in for the paper's machines, so only the shape counts. A server spends a "
              "fixed time on a request, plus the time to send its bytes. The fixed time comes from the "
              "paper's reads on three servers. The bytes of a write are counted at the busiest server in a "
              "run of ZAB. A read involves one server and no protocol, so its rate is calculated.",
          .tolerance = "27 %, since the paper's own reads per server differ by that much.",
          .parameters = {{"bytes", "the size of a read or write", 1024, 1024, 1, 65536},
                         {"mbit", "the speed of a server's link, Mbit/s", 1000, 1000, 1, 1e6},
                         {"request", "the fixed time per request, microseconds", 26.3, 26.3, 0, 1e6}},
          .run = run_ensemble_size};
}

}  // namespace quorate::lab
