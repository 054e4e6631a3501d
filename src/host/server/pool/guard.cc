#include "server/pool/guard.h"

#include <algorithm>
#include <vector>

#include <fmt/format.h>

#include "cluster/policy.h"
#include "config/keyspace_text.h"
#include "joining/porter.h"
#include "server/logins.h"
#include "server/models.h"
#include "server/pool/setup.h"

namespace quorate::server {
namespace {

std::vector<const cluster::KeyspaceRow*> rows_marked_as_guard(const cluster::Atlas& atlas) {
  std::vector<const cluster::KeyspaceRow*> marked;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    if (row.from_file && says_runs_pool(row.spec.settings)) marked.push_back(&row);
  }
  return marked;
}

// A guard that this node can not look into counts as one that demands a login.
CurrentLogin login_of_guard(const PoolAtNode& at, const Keyspace& guard) {
  const cluster::KeyspaceRow* row = at.pool.atlas().keyspace_named(guard.name);
  runtime::Keyspace* replica = row != nullptr ? at.pool.replica(row->serial) : nullptr;
  if (replica == nullptr) replica = at.node.keyspace(guard.name);
  if (replica == nullptr) return {.demanded = true};
  return (*find_data_model(guard.model))->logins->current(guard, replica->model());
}

// The first member's file may put an open keyspace first by mistake, and that must not open the pool.
std::string open_guard_objection(const PoolAtNode& at) {
  const auto guard = guard_settings(at);
  if (!guard) return guard.error();
  for (const auto& [id, row] : at.pool.atlas().nodes()) {
    const std::string theirs = cluster::noted_guard(row.machine);
    if (theirs.empty() || theirs == guard->name || login_of_guard(at, *guard).demanded) continue;
    return fmt::format(
        "keyspace '{}' would guard the pool and has no login, and the file of node {} lists '{}' first. List "
        "the same keyspace first in all files",
        guard->name, row.machine.name, theirs);
  }
  return {};
}

}  // namespace

const cluster::KeyspaceRow* guard_of(const cluster::Atlas& atlas) {
  if (const auto marked = rows_marked_as_guard(atlas); !marked.empty()) return marked.front();
  for (const auto& [serial, row] : atlas.keyspaces()) {
    if (row.from_file) return &row;
  }
  return nullptr;
}

std::expected<Keyspace, std::string> guard_settings(const PoolAtNode& at) {
  if (const cluster::KeyspaceRow* row = guard_of(at.pool.atlas())) return keyspace_of(row->spec, at.config);
  if (const Keyspace* own = guard_in_file(at.config)) return *own;
  return std::unexpected("this node has not heard of its pool yet");
}

std::string guard_objection(const PoolAtNode& at) {
  const cluster::Atlas& atlas = at.pool.atlas();
  const cluster::KeyspaceRow* guard = guard_of(atlas);
  const Keyspace* own = guard_in_file(at.config);
  if (guard == nullptr) return {};
  if (own != nullptr && own->name == guard->spec.name) return open_guard_objection(at);
  if (own != nullptr) {
    return fmt::format(
        "the login of keyspace '{0}' guards the pool, and this node's file lists '{1}' first. Ask another "
        "node, or list '{0}' first and restart this one",
        guard->spec.name, own->name);
  }
  // A node that has joined takes the calls at each marked keyspace, and can not tell which one was used.
  if (rows_marked_as_guard(atlas).size() == 1) return open_guard_objection(at);
  return fmt::format(
      "the first members' files differ in their first keyspace: list '{}' first in all of them",
      guard->spec.name);
}

std::expected<std::string, std::string> settings_of_new(cluster::Spec spec,
                                                        const quoratepb::PoolCreate& asked,
                                                        const PoolAtNode& at,
                                                        quoratepb::PoolChangeResponse& response) {
  const auto guard = guard_settings(at);
  if (!guard) return std::unexpected(guard.error());
  std::vector<std::string> given(asked.settings().begin(), asked.settings().end());
  auto text = text_of(given, spec.model, *guard);
  if (!text) return text;
  const CurrentLogin of_pool = login_of_guard(at, *guard);
  spec.settings = *text;
  const auto keyspace = keyspace_of(spec, at.config);
  if (!keyspace) return std::unexpected(keyspace.error());
  const std::string password = joining::new_token();
  const NewLogin login = of_pool.demanded && !asked.open()
                             ? (*find_data_model(spec.model))->logins->protect(*keyspace, password, of_pool)
                             : NewLogin();
  if (login.how.empty()) return text;
  if (const auto able = cluster::all_nodes_upgraded(at.pool.atlas()); !able) {
    return std::unexpected("the new keyspace needs a login, which release 0.3 can not give it, and " +
                           able.error() + ". With --open the keyspace is open to anybody");
  }
  response.set_login(login.how);
  if (login.has_password) response.set_password(password);
  given.insert(given.end(), login.settings.begin(), login.settings.end());
  return text_of(given, spec.model, *guard, login.first_users);
}

}  // namespace quorate::server
