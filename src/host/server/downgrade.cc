#include "server/downgrade.h"

#include <algorithm>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <toml++/toml.h>

#include "cluster/pool.h"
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

// A created keyspace keeps its settings in the pool's directory, where no operator can take them out of a
// file. Release 0.3 would not serve a keyspace that has one of these.
void add_new_settings(const cluster::Atlas& atlas, runtime::FeatureSurvey::Result& survey) {
  constexpr std::string_view new_keys[] = {"first_users", "redis.password", "zookeeper.password",
                                           "ethereum.client_token", "options.best_effort"};
  for (const auto& [serial, row] : atlas.keyspaces()) {
    if (row.from_file || serial == cluster::directory_serial) continue;
    try {
      const toml::table settings = toml::parse(row.spec.settings);
      for (const std::string_view key : new_keys) {
        if (settings.at_path(key))
          survey.features.push_back({"the setting " + std::string(key), row.spec.name});
      }
      const bool had_no_quota =
          settings.contains("quota") && (row.spec.model == "consul" || row.spec.model == "ethereum");
      if (had_no_quota) survey.features.push_back({"a quota of the model " + row.spec.model, row.spec.name});
    } catch (const toml::parse_error&) {
      survey.features.push_back({"settings that can not be read", row.spec.name});
    }
  }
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

void check_downgrade(runtime::Node& node, const cluster::Pool* pool, int minor,
                     std::move_only_function<void(std::string)> done) {
  node::Lane& home = node.lanes().home();
  home.run([&node, pool, minor, answer = home.back(std::move(done))]() mutable {
    node.wiring().features().collect(
        [pool, minor, tell = std::move(answer)](runtime::FeatureSurvey::Result survey) mutable {
          if (pool != nullptr) add_new_settings(pool->atlas(), survey);
          tell(reason_against(minor, survey));
        });
  });
}

}  // namespace quorate::server
