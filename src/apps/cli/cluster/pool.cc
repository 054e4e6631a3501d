#include "cli/cluster/pool.h"

#include <algorithm>
#include <cstdio>
#include <thread>
#include <utility>

#include "client/etcd.h"
#include "command/operator.h"
#include "command/text/text.h"

namespace quorate::cli {
namespace {

constexpr client::Rpc<quoratepb::PoolSurveyRequest, PoolState> survey_rpc{"/quoratepb.Pool/Survey", true};
constexpr client::Rpc<quoratepb::PoolChangeRequest, quoratepb::PoolChangeResponse> change_rpc{
    "/quoratepb.Pool/Change", false};

std::expected<PoolState, client::Status> ask_for_survey(client::Client& cluster,
                                                        const std::string& keyspace) {
  quoratepb::PoolSurveyRequest request;
  request.set_keyspace(keyspace);
  return cluster.call(survey_rpc, request);
}

}  // namespace

std::unique_ptr<client::Client> connect_to_pool(const Command& command) {
  Reached pool = reach_pool(command);
  if (const client::Endpoint& port = pool.client->endpoint(); port.text != command.endpoints().front().text) {
    command.explain_failures("The endpoint does not run the pool, so keyspace '" + pool.about.keyspace() +
                             "' was asked, at " + port.text + ".");
    command.prefer({port});
  }
  return std::move(pool.client);
}

std::optional<PoolState> look_at_pool(client::Client& cluster, const std::string& keyspace) {
  auto pool = ask_for_survey(cluster, keyspace);
  if (!pool && pool.error().code == client::Code::unavailable) throw Failure{kError, pool.error().message};
  return pool && pool->founded() ? std::optional(*std::move(pool)) : std::nullopt;
}

PoolState survey_pool(client::Client& cluster, bool for_backup) {
  quoratepb::PoolSurveyRequest request;
  request.set_for_backup(for_backup);
  return expect(cluster.call(survey_rpc, request));
}

quoratepb::PoolPolicy pool_policy(const Command& command) {
  quoratepb::PoolSurveyRequest request;
  request.set_with_policy(true);
  return expect(command.connect()->call(survey_rpc, request)).policy();
}

// The server takes longer than usual to give up, and then says why.
quoratepb::PoolChangeResponse change_pool(const Command& command,
                                          const quoratepb::PoolChangeRequest& request) {
  client::Options options = connect_to_pool(command)->options();
  options.command_timeout = std::max<std::chrono::nanoseconds>(command.patience(), std::chrono::seconds(30));
  return expect(client::Client(std::move(options)).call(change_rpc, request));
}

PoolState await_pool(const Command& command, const std::string& keyspace,
                     const std::function<std::string(const PoolState&)>& left,
                     std::optional<std::chrono::nanoseconds> limit) {
  using Clock = std::chrono::steady_clock;
  const auto begun = Clock::now();
  std::unique_ptr<client::Client> cluster;
  try {
    cluster = connect_to_pool(command);
  } catch (const Failure&) {
    cluster = command.connect();  // the change may have stopped the endpoint for a moment
  }
  std::string told;
  for (auto answered = begun;; std::this_thread::sleep_for(
           std::chrono::milliseconds(Clock::now() - begun < std::chrono::seconds(2) ? 30 : 300))) {
    auto pool = ask_for_survey(*cluster, keyspace);
    if (pool) answered = Clock::now();
    if (Clock::now() - answered > command.patience())
      throw Failure{kError,
                    "the change goes on, but this endpoint no longer tells of it: " + pool.error().message};
    if (!pool) continue;
    const std::string now = left(*pool);
    if (now.empty()) return *std::move(pool);
    if (limit && Clock::now() - begun > *limit)
      throw Failure{kError, "the change goes on, and is not over yet: " + now};
    if (Clock::now() - begun > std::chrono::seconds(1) && std::exchange(told, now) != now)
      std::fprintf(stderr, "waiting: %s\n", now.c_str());
  }
}

std::string node_name(const PoolState& pool, std::uint64_t id) {
  const auto node = std::ranges::find(pool.nodes(), id, &quoratepb::PoolNode::id);
  return node == pool.nodes().end() || node->name().empty() ? hex(id) : node->name();
}

}  // namespace quorate::cli
