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
  const auto nodes = values.count("nodes");
  const std::uint32_t only = values.count("accept");
  if (2 * only > nodes + 1)
    throw BadSetting{fmt::format("accept is at most {} for {} nodes", (nodes + 1) / 2, nodes)};
  std::vector<Figure> figures;
  for (std::uint32_t accept = only != 0 ? only : 2; accept <= (only != 0 ? only : (nodes + 1) / 2);
       ++accept) {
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
  const std::map<std::uint32_t, double> published{{3, 21}, {5, 18}, {7, 14}, {9, 12}, {13, 8}};
  const bool as_published = values["bytes"] == 1024 && values["mbit"] == 1000 && values["request"] == 0;
  std::vector<Figure> figures;
  for (const std::uint32_t servers : values.counts("servers")) {
    const double bytes = bytes_per_write(servers, values.count("bytes"));
    const auto at = published.find(servers);
    figures.push_back(
        {fmt::format("{} servers: bytes that the leader sends for a write", servers), {}, bytes});
    figures.push_back({fmt::format("{} servers: 1000 writes/s that its link allows", servers),
                       as_published && at != published.end() ? std::optional(at->second) : std::nullopt,
                       1000 / (values["request"] + bytes * 8 / values["mbit"]), 0, "",
                       Figure::Kind::at_least});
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
          .parameters = {Parameter::whole("nodes", "acceptors, n", "7", 3, 15).quickly("5"),
                         Parameter::whole("accept", "Q2; 0: each from 2 up to a majority", "0", 0, 8)},
          .run = run_flexible_quorums};
}

Paper ensemble_size() {
  return {
      .name = "ensemble-size",
      .title = "More ZooKeeper servers give fewer writes",
      .source = "Hunt, Konar, Junqueira, Reed, ZooKeeper (2010), table 1",
      .set_up =
          "A run of ZAB counts the bytes that the busiest server sends for a write. Its link bounds the rate "
          "of writes. The lab does not know the paper's processors and disks, so ours is a ceiling. The "
          "paper's servers come nearer to it as the ensemble grows. A read involves no protocol, and is not "
          "measured.",
      .tolerance = "None. The published rate must not be above the ceiling.",
      .parameters = {Parameter::whole("servers", "servers of the ensemble", "3,5,7,9,13", 2, 31).several(),
                     Parameter::whole("bytes", "the size of a write", "1024", 1, 65536),
                     Parameter::real("mbit", "the speed of a server's link, Mbit/s", "1000", 1, 1e6),
                     Parameter::real("request", "a fixed time to add for each write, microseconds", "0", 0,
                                     1e6)},
      .run = run_ensemble_size};
}

}  // namespace quorate::lab
