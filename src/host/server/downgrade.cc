#include "server/downgrade.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/one_line.h"
#include "runtime/features.h"
#include "runtime/links.h"

namespace quorate::server {
namespace {

// The features that each past release brought. The lists never change. Whatever is in none of them is newer
// than all these releases, so a feature that nobody has thought of here rules a downgrade out.
bool release_knows(int minor, std::string_view feature) {
  static const std::map<int, std::set<std::string_view>> brought{
      {1, {"the model etcd", "the protocol raft", "the protocol paxos"}},
      {2,
       {"the model zookeeper", "the protocol multi_paxos", "the protocol zab", "the protocol pbft",
        "the protocol hotstuff", "a change of protocol", "observers", "users", "signed clients"}},
      {3,
       {"the model consul", "the model redis", "the model ethereum", "the model shard", "the protocol gossip",
        "the protocol pow", "the protocol pos", "the protocol dpos", "a pool", "shards", "verifiable logs",
        "witnesses", "learners under Byzantine protocols", "resting clocks",
        "an unfinished repair under a Byzantine protocol"}}};
  return std::ranges::any_of(brought, [&](const auto& release) {
    return release.first <= minor && release.second.contains(feature);
  });
}

std::string reason_against(int minor, const runtime::FeatureSurvey::Result& survey) {
  std::set<std::string> named;
  std::vector<std::string> unknown;
  for (const auto& [name, keyspace] : survey.features) {
    if (release_knows(minor, name) || !named.insert(name).second) continue;
    unknown.push_back(one_line(keyspace.empty() ? name : name + " in keyspace '" + keyspace + "'"));
  }
  if (!unknown.empty()) {
    return fmt::format("release 0.{} can not take this cluster's data, because it has used {}", minor,
                       fmt::join(unknown, "; "));
  }
  if (survey.silent.empty()) return {};
  return fmt::format("node {:x} has not told in time what it stores. Try again",
                     survey.silent.begin()->value);
}

}  // namespace

void check_downgrade(runtime::Node& node, int minor, std::move_only_function<void(std::string)> done) {
  node::Lane& home = node.lanes().home();
  home.run([&node, minor, answer = home.back(std::move(done))]() mutable {
    node.wiring().features().collect(
        [minor, tell = std::move(answer)](const runtime::FeatureSurvey::Result& survey) mutable {
          tell(reason_against(minor, survey));
        });
  });
}

}  // namespace quorate::server
