#include "server/replicas.h"

#include <algorithm>

#include <spdlog/spdlog.h>
#include <unistd.h>

#include "config/client_limits.h"
#include "registry/options.h"
#include "registry/pool.h"
#include "registry/registry.h"
#include "server/far/far_keyspace.h"
#include "server/logins.h"
#include "server/logless.h"
#include "server/models.h"

namespace quorate::server {
namespace {

std::expected<runtime::KeyspaceConfig, std::string> keyspace_config(const Keyspace& keyspace,
                                                                    const MemoryBudget& budget,
                                                                    int open_files) {
  auto protocol = registry::find(keyspace.protocol);
  if (!protocol) return std::unexpected("keyspace '" + keyspace.name + "': " + protocol.error());
  auto runs = registry::with_options(**protocol, keyspace.options);
  if (!runs) return std::unexpected("keyspace '" + keyspace.name + "': " + runs.error());
  const auto model = find_data_model(keyspace.model);
  if (!model) return std::unexpected("keyspace '" + keyspace.name + "': " + model.error());
  runtime::KeyspaceConfig out;
  out.name = keyspace.name;
  out.may_run = registry::served();
  out.runs = *std::move(runs);
  out.at_first = keyspace.protocol_at_first;
  out.model = [kind = *model, most = budget.answers, first_users = keyspace.first_users] {
    auto made = kind->make(most);
    if (kind->logins->prepare != nullptr) kind->logins->prepare(*made, first_users);
    return made;
  };
  out.model_name = (*model)->name;
  out.settings.heartbeat = keyspace.heartbeat;
  out.settings.election_timeout = keyspace.election_timeout;
  out.replica.periodic_interval = (*model)->periodic_interval;
  out.replica.flush_after_entries = keyspace.flush_after_entries;
  out.replica.strict_reconfiguration = keyspace.strict_reconfiguration;
  out.replica.answer_timeout =
      std::clamp<Duration>(4 * keyspace.heartbeat, 1s, out.replica.request_timeout / 2);
  out.settings.keep_bytes = budget.kept_log;
  out.replica.flush_after_bytes = budget.unflushed;
  // The API makes clients wait before these two refuse them.
  // Requests up to 1 KiB never wait, so there must be room for one of each call.
  const std::size_t calls = client_limits(keyspace.limits, budget.answers).port.max_calls;
  const std::size_t small = keyspace.model == "etcd" ? (calls << 10U) + budget.requests / 4 : 0;
  out.replica.max_pending_bytes = std::max({budget.requests, 2 * keyspace.max_request_bytes, small});
  out.replica.max_pending += calls;
  out.storage.open_files = open_files;
  out.storage.cache_bytes = keyspace.cache_bytes != 0 ? keyspace.cache_bytes : budget.cache;
  if (auto set = set_far(keyspace, out); !set) return std::unexpected(set.error());
  return out;
}

// The log that holds its members runs the protocol of a pool's directory, under the keyspace's name for it.
// So the two sides of a link, and the data and the configuration, are compared as for any other.
std::expected<runtime::KeyspaceConfig, std::string> any_config(const Keyspace& keyspace, const Config& node,
                                                               const MemoryBudget& budget, int open_files) {
  const Logless* logless = find_logless(keyspace.protocol);
  if (logless == nullptr) return keyspace_config(keyspace, budget, open_files);
  const std::string it = "keyspace '" + keyspace.name + "': ";
  if (keyspace.model != logless->model) {
    return std::unexpected(
        fmt::format(R"({}the protocol {} needs model = "{}")", it, logless->name, logless->model));
  }
  if (keyspace.verifiable)
    return std::unexpected(it + "the protocol " + keyspace.protocol + " has no log that could be verifiable");
  if (keyspace.far.witness) return std::unexpected(it + "a witness can not run " + keyspace.protocol);
  auto group = logless->group(node, keyspace);
  if (!group) return std::unexpected(it + group.error());
  Descriptor runs = registry::for_directory();
  Keyspace plain = keyspace;
  plain.protocol = runs.name;
  plain.options.clear();
  auto out = keyspace_config(plain, budget, open_files);
  if (!out) return out;
  runs.name = logless->name;
  runs.wrote = nullptr;
  out->runs = runs;
  out->may_run = {};
  out->model = nullptr;
  if (logless->members != nullptr) out->model = logless->members;
  out->stateful = *std::move(group);
  return out;
}

MemoryBudget budget_of(const Config& config) {
  const std::uint64_t memory = config.memory_bytes != 0 ? config.memory_bytes : group_limit();
  if (memory != 0) spdlog::info("memory: {} MiB to manage with", memory >> 20U);
  auto budget = budget_for(memory, std::max<std::size_t>(config.keyspaces.size(), 1));
  const auto installed = static_cast<std::uint64_t>(sysconf(_SC_PHYS_PAGES) * sysconf(_SC_PAGESIZE));
  budget.cache =
      std::min(budget.cache, budget_for(installed, std::max<std::size_t>(config.keyspaces.size(), 1)).cache);
  return budget;
}

DescriptorShares descriptors_of(const Config& config) {
  constexpr std::uint64_t few = 1024;
  const std::uint64_t limit = raise_descriptor_limit();
  const auto shares = share_descriptors(limit, std::max<std::size_t>(config.keyspaces.size(), 1));
  if (limit >= few) {
    spdlog::info("file descriptors: up to {}, of which clients get {}", limit, shares.clients);
  } else {
    spdlog::warn(
        "file descriptors: this process may open only {}, of which clients get {}; allow more open files "
        "(ulimit -n, LimitNOFILE=)",
        limit, shares.clients);
  }
  return shares;
}

}  // namespace

Shares Shares::of(const Config& config) {
  const MemoryBudget memory = budget_of(config);
  return {memory, descriptors_of(config), storage::make_shared_cache(memory.cache), &config};
}

std::expected<runtime::KeyspaceConfig, std::string> replica_config(const Keyspace& keyspace,
                                                                   const Shares& shares) {
  return any_config(keyspace, *shares.node, shares.memory, shares.descriptors.state);
}

// A keyspace that is flooded is refused long before it has the node's memory.
MemoryBudget seat_budget(const Shares& shares) {
  MemoryBudget budget = shares.memory;
  budget.kept_log /= 8;
  budget.requests /= 4;
  budget.answers /= 4;
  return budget;
}

std::expected<runtime::KeyspaceConfig, std::string> seat_config(const Keyspace& keyspace,
                                                                const Shares& shares) {
  constexpr int open_files = 64;
  const MemoryBudget budget = seat_budget(shares);
  if (stands_alone(keyspace)) return std::unexpected("no pool can place the protocol " + keyspace.protocol);
  auto config = any_config(keyspace, *shares.node, budget, std::min(shares.descriptors.state, open_files));
  if (!config) return config;
  config->replica.recent_bytes = budget.kept_log / 4;
  if (keyspace.cache_bytes == 0) config->storage.shared_cache = shares.cache;
  config->sleeps = true;
  return config;
}

}  // namespace quorate::server
