#include "server/pool/settings.h"

#include <algorithm>
#include <memory>
#include <utility>

#include <boost/asio/steady_timer.hpp>
#include <fmt/format.h>

#include "cluster/policy.h"
#include "config/changed_settings.h"
#include "config/declared_settings.h"
#include "config/setting.h"
#include "server/check.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

using SettingEdits = decltype(cluster::Amend::changes);

std::uint16_t port_in(const std::string& url) {
  return net::parse_own_address(url).value_or(net::Address()).port;
}

// A node whose region is not known may be the one that is meant.
bool may_name_a_node(const std::string& pin, const cluster::Pool& pool) {
  return !pool.founded() || std::ranges::any_of(pool.atlas().nodes(), [&](const auto& each) {
    if (!pool.atlas().has(each.first)) return false;
    const auto traits = pool.pulse().traits(each.first);
    return each.second.machine.name == pin || !traits || traits->abilities.empty() || traits->region == pin;
  });
}

std::string why_fixed(const std::string& key, const std::string& model, bool from_file) {
  const std::string quoted = "'" + one_line(key) + "'";
  const Applies applies = how_it_applies(model, key);
  if (applies == Applies::at_once || applies == Applies::reconnect) return {};
  if (applies == Applies::no_effect) return has_no_effect(key, model);
  if (applies == Applies::reload)
    return quoted + " is each node's own: change it there, and send the node SIGHUP";
  std::string live;
  for (const DeclaredSetting& row : settings_of_model(model)) {
    if (row.applies <= Applies::reconnect) live.append(live.empty() ? "" : ", ").append(row.key);
  }
  return fmt::format("{} is no setting that can change while the keyspace runs{}. These can: {}", quoted,
                     from_file ? "; others change with each node's file and a restart" : "", live);
}

// The edit of a table replaces the earlier edits of its keys.
void add_edit(const std::string& key, std::optional<std::string> value, SettingChanges& changes,
              SettingEdits& edits) {
  std::erase_if(changes, [&](const auto& each) {
    if (each.first != key && !each.first.starts_with(key + ".")) return false;
    edits[each.first] = std::nullopt;
    return true;
  });
  if (value) changes[key] = *value;
  edits[key] = std::move(value);
}

}  // namespace

std::expected<void, std::string> check_new_keyspace(const cluster::Spec& spec, const Keyspace& keyspace,
                                                    const cluster::Pool& pool, const Config& config) {
  if (const auto idle = keys_without_effect(keyspace); !idle.empty())
    return std::unexpected(has_no_effect(idle.front(), keyspace.model));
  // The pool gives a witness only those keyspaces that it can hold.
  Keyspace at_full_member = keyspace;
  at_full_member.far.witness = false;
  if (auto checked = check_keyspace(at_full_member, config); !checked) return checked;
  const auto objection = (*find_data_model(keyspace.model))->objection_to_new;
  if (const std::string why = objection != nullptr ? objection(keyspace) : ""; !why.empty())
    return std::unexpected(why);
  if (!keyspace.leader.empty() && !may_name_a_node(keyspace.leader, pool))
    return std::unexpected("keyspace.leader: no node has the name or the region '" + keyspace.leader + "'");
  for (const auto& [id, node] : pool.atlas().nodes()) {
    for (const auto& [name, url] : node.machine.listens) {
      if (port_in(url) == spec.port)
        return std::unexpected(
            fmt::format("keyspace '{}' has port {} at node {}", name, spec.port, node.machine.name));
    }
    if (std::ranges::count(node.machine.peer_urls, spec.port, &port_in) != 0)
      return std::unexpected(fmt::format("port {} is in use: node {} listens there for other nodes",
                                         spec.port, node.machine.name));
  }
  return {};
}

std::expected<SettingEdits, std::string> setting_edits(const quoratepb::PoolAmend& asked,
                                                       const cluster::Pool& pool, const Config& config) {
  const auto own = std::ranges::find(config.keyspaces, asked.name(), &Keyspace::name);
  const cluster::KeyspaceRow* row = pool.atlas().keyspace_named(asked.name());
  if (row == nullptr && own == config.keyspaces.end())
    return std::unexpected("there is no keyspace '" + one_line(asked.name()) + "'");
  if (row == nullptr && (pool.founded() || stands_alone(*own))) {
    return std::unexpected("no pool runs keyspace '" + asked.name() +
                           "': change its settings in each node's file, and send the node SIGHUP");
  }
  cluster::Spec spec = row != nullptr ? row->spec : cluster::Spec{.name = own->name, .model = own->model};
  SettingEdits edits;
  for (const std::string& key : asked.unset()) {
    const std::size_t before = spec.changes.size();
    add_edit(key, std::nullopt, spec.changes, edits);
    if (spec.changes.size() == before)
      return std::unexpected("`keyspace set` has not changed '" + one_line(key) + "'");
  }
  for (const std::string& setting : asked.settings()) {
    const std::size_t equals = setting.find('=');
    const std::string key(trimmed(std::string_view(setting).substr(0, equals)));
    if (equals == std::string::npos || key.empty())
      return std::unexpected("a setting must be KEY=VALUE, and is \"" + one_line(setting) + "\"");
    if (std::string why = why_fixed(key, spec.model, row == nullptr || row->from_file); !why.empty())
      return std::unexpected(std::move(why));
    add_edit(key, std::string(trimmed(std::string_view(setting).substr(equals + 1))), spec.changes, edits);
  }
  auto keyspace = keyspace_as_created(spec, config);
  if (keyspace) keyspace = with_changes(*keyspace, spec.changes);
  if (!keyspace) return std::unexpected(keyspace.error());
  keyspace->far.witness = false;
  if (const auto checked = check_keyspace(*keyspace, config); !checked)
    return std::unexpected(checked.error());
  return edits;
}

void await_live_settings(boost::asio::io_context& io, const cluster::Pool& pool,
                         std::function<void(const std::expected<void, std::string>&)> done, int tries) {
  // The directory knows this at once. After a restart, gossip can take half a minute to tell it.
  if (cluster::all_nodes_upgraded(pool.atlas())) return done({});
  for (const auto& [id, node] : pool.atlas().nodes()) {
    if (!pool.atlas().has(id)) continue;
    const auto traits = pool.pulse().traits(id);
    if (traits && std::ranges::count(traits->abilities, cluster::live_settings_ability) != 0) continue;
    if (traits) {
      return done(std::unexpected("node " + node.machine.name +
                                  " runs a release that can not change settings: upgrade it first"));
    }
    if (tries == 0 || pool.pulse().dead(id)) {
      return done(std::unexpected("node " + node.machine.name +
                                  " has not been heard since this node started, so nobody knows whether its "
                                  "release can change settings: start it, or remove it"));
    }
    auto timer = std::make_shared<boost::asio::steady_timer>(io, 100ms);
    return timer->async_wait(
        [timer, &io, &pool, done = std::move(done), tries](boost::system::error_code) mutable {
          await_live_settings(io, pool, std::move(done), tries - 1);
        });
  }
  done({});
}

// A port that this node has served that keyspace at before is its own: then the created one came later.
std::expected<void, std::string> check_ports_of_file(const cluster::Atlas& atlas, NodeId self,
                                                     const Config& config) {
  const cluster::NodeRow* node = atlas.node(self);
  for (const Keyspace& keyspace : config.keyspaces) {
    const bool known = node != nullptr && node->machine.listens.contains(keyspace.name);
    for (const net::Address& address : keyspace.listen) {
      if (known && port_in(node->machine.listens.at(keyspace.name)) == address.port) continue;
      for (const auto& [serial, row] : atlas.keyspaces()) {
        if (row.from_file || row.spec.port == 0 || row.spec.port != address.port) continue;
        const auto created = keyspace_of(row.spec, config);
        const auto clashes = [&](const net::Address& each) { return same_port(each, address); };
        if (!created || std::ranges::none_of(created->listen, clashes)) continue;
        return std::unexpected(
            fmt::format("keyspace '{}': listen: {} is the address of keyspace '{}', which the "
                        "pool has created; choose another port",
                        keyspace.name, net::to_string(address), row.spec.name));
      }
    }
  }
  return {};
}

}  // namespace quorate::server
