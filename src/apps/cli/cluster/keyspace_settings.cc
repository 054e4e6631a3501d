#include "cli/cluster/keyspace_settings.h"

#include <thread>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/cluster/pool.h"

namespace quorate::cli {
namespace {

constexpr std::chrono::seconds time_to_apply{30};

// The port that this command talks to may be the one that closes for a moment, and comes back with other
// logins.
std::optional<PoolState> survey_anew(const Command& command, const std::string& keyspace) {
  try {
    return look_at_pool(*command.connect(), keyspace);
  } catch (const Failure&) {
    return std::nullopt;
  }
}

// Nothing if the endpoint does not answer any more.
std::optional<PoolState> await_settings(const Command& command, const std::string& name) {
  using Clock = std::chrono::steady_clock;
  const auto begun = Clock::now();
  for (auto answered = begun;; std::this_thread::sleep_for(std::chrono::milliseconds(100))) {
    auto pool = survey_anew(command, name);
    if (pool) answered = Clock::now();
    if (!pool && Clock::now() - answered > command.patience()) return std::nullopt;
    if (!pool) continue;
    if (pool->keyspaces().empty()) throw Failure{kError, "the keyspace was dropped meanwhile"};
    const auto& applying = pool->keyspaces(0).applying();
    if (applying.empty()) return pool;
    if (Clock::now() - begun > time_to_apply)
      throw Failure{kError, fmt::format("the settings are stored, but not yet in force at {}",
                                        fmt::join(applying, ", "))};
  }
}

}  // namespace

void add_setting_flags(CLI::App& set, quoratepb::PoolAmend& amend) {
  using Words = std::vector<std::string>;
  auto* settings = set.add_option_function<Words>(
      "--set", [&amend](const Words& all) { amend.mutable_settings()->Add(all.begin(), all.end()); },
      "change a setting, such as quota=4GiB; repeatable");
  auto* unset = set.add_option_function<Words>(
      "--unset", [&amend](const Words& all) { amend.mutable_unset()->Add(all.begin(), all.end()); },
      "take such a change back; repeatable");
  for (CLI::Option* option : {settings->type_name("KEY=VALUE"), unset->type_name("KEY")})
    option->allow_extra_args(false)->multi_option_policy(CLI::MultiOptionPolicy::TakeAll);
}

void change_settings(const Command& command, const quoratepb::PoolAmend& amend) {
  quoratepb::PoolChangeRequest request;
  *request.mutable_amend() = amend;
  change_pool(command, request);
  const auto pool = await_settings(command, amend.name());
  if (!pool) {
    return print_warning(
        "the settings are stored, but this endpoint no longer answers. If they change its TLS or its "
        "login, run `quorate keyspace show " +
        amend.name() + "` with the new ones");
  }
  const quoratepb::PoolKeyspace& keyspace = pool->keyspaces(0);
  // Release 0.3 skips the fields that it does not know, and reports success.
  if (!amend.settings().empty() && keyspace.changes().empty())
    throw Failure{kError, "this node runs a release that can not change settings: upgrade it first"};
  std::string failures;
  for (const auto& [node, why] : keyspace.failures()) failures += fmt::format("\n  {}: {}", node, why);
  if (!failures.empty()) {
    throw Failure{kError,
                  "the settings are stored, but some nodes can not serve the keyspace with them. Mend that "
                  "and send them SIGHUP, or use --unset:" +
                      failures};
  }
  for (const auto& node : pool->nodes()) {
    if (!node.answered())
      print_warning("node " + node.name() + " does not answer, and takes the settings when it does");
  }
}

}  // namespace quorate::cli
