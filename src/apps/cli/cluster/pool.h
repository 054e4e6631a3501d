// What the verbs of a pool share: its two calls, and waiting for what they have begun.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "api/proto/pool.pb.h"
#include "command/command.h"

namespace quorate::cli {

using PoolState = quoratepb::PoolSurveyResponse;

// Connects to the port that runs the pool, and points later connections of `command` there. Throws Failure.
[[nodiscard]] std::unique_ptr<client::Client> connect_to_pool(const Command& command);

// Nothing where the cluster has no pool, or this endpoint or user may not see it.
[[nodiscard]] std::optional<PoolState> look_at_pool(client::Client& cluster,
                                                    const std::string& keyspace = {});
[[nodiscard]] PoolState survey_pool(client::Client& cluster, bool for_backup = false);  // throws Failure
[[nodiscard]] quoratepb::PoolPolicy pool_policy(const Command& command);                // throws Failure
quoratepb::PoolChangeResponse change_pool(const Command& command,
                                          const quoratepb::PoolChangeRequest& request);

// Asks until `left` gives an empty text, and prints each other one once. Endpoints may be away meanwhile.
// With a `limit`, it throws Failure after that time.
PoolState await_pool(const Command& command, const std::string& keyspace,
                     const std::function<std::string(const PoolState&)>& left,
                     std::optional<std::chrono::nanoseconds> limit);

[[nodiscard]] std::string node_name(const PoolState& pool, std::uint64_t id);

// The parts of `quorate keyspace` that need a pool.
void add_pool_verbs(Command& command);
int list_pool_keyspaces(const Command& command, const PoolState& pool);
[[nodiscard]] std::string describe_pool_keyspace(const PoolState& pool,
                                                 const quoratepb::PoolKeyspace& keyspace);
int amend_pool_keyspace(const Command& command, const quoratepb::PoolAmend& amend);

}  // namespace quorate::cli
