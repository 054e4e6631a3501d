#include "server/pool/policy_calls.h"

#include <algorithm>
#include <array>

#include "cluster/policy.h"
#include "config/keyspace_text.h"
#include "joining/enforcer.h"
#include "server/pool/guard.h"
#include "server/pool/joining.h"

namespace quorate::server {
namespace {

constexpr std::array<std::string_view, 3> admits_words = {"certificate", "token", "nobody"};

void describe_rules(quoratepb::PoolRules& to, const cluster::Policy& policy) {
  to.set_admits(std::string(admits_words.at(static_cast<std::size_t>(policy.admits))));
  for (const std::string& name : policy.names) to.add_names(name);
  for (const std::string& serial : policy.revoked) to.add_revoked(serial);
}

}  // namespace

quoratepb::PoolPolicy report_on_policy(const cluster::Atlas& atlas, const Config& config) {
  quoratepb::PoolPolicy report;
  describe_rules(*report.mutable_set(),
                 cluster::stored_policy(atlas).value_or(cluster::Policy{.admits = cluster::Admits::nobody}));
  describe_rules(*report.mutable_configured(),
                 atlas.version() == 0 ? terms_of(config).policy : cluster::configured_policy(atlas));
  if (const cluster::KeyspaceRow* guard = guard_of(atlas)) {
    report.set_guard(guard->spec.name);
  } else if (const Keyspace* own = guard_in_file(config)) {
    report.set_guard(own->name);
  }
  for (const auto& [id, row] : atlas.nodes()) {
    if (atlas.has(id) && !cluster::is_upgraded(row.machine)) report.add_not_enforced_by(row.machine.name);
  }
  return report;
}

std::expected<cluster::SetPolicy, std::string> policy_change(const quoratepb::PoolPolicyChange& asked,
                                                             const cluster::Atlas& atlas, runtime::Node& node,
                                                             const Config& config) {
  cluster::SetPolicy change{.allow = {asked.allow().begin(), asked.allow().end()},
                            .disallow = {asked.disallow().begin(), asked.disallow().end()},
                            .revoke = {asked.revoke().begin(), asked.revoke().end()},
                            .unrevoke = {asked.unrevoke().begin(), asked.unrevoke().end()}};
  if (!asked.admits().empty()) {
    const auto* word = std::ranges::find(admits_words, asked.admits());
    change.admits = static_cast<cluster::Admits>(word - admits_words.begin());  // changed() refuses the end
  }
  if (auto able = cluster::all_nodes_upgraded(atlas); !able) return std::unexpected(able.error());
  const auto before = cluster::stored_policy(atlas);
  const auto after = before ? cluster::changed(*before, change) : before;
  if (!after) return std::unexpected(after.error());
  if (std::string why = joining::lockout_by(*after, atlas, node, config.peer_tls); !why.empty())
    return std::unexpected(why);
  return change;
}

}  // namespace quorate::server
