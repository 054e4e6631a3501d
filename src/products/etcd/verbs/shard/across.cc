// `quorate txn` across keyspaces: finds each of them, and logs in there.
#include "client/across.h"

#include <algorithm>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cli/cluster/pool.h"
#include "command/text/text.h"
#include "etcd/verbs/shard/shard.h"

namespace quorate::cli {
namespace {

struct ReachedKeyspace {
  std::string name;
  std::unique_ptr<Command> command{};  // with its endpoints and its user
  std::unique_ptr<client::Client> cluster{};
};

std::string given_for(const std::vector<std::string>& flags, const std::string& name) {
  const auto found =
      std::ranges::find_if(flags, [&](const std::string& flag) { return flag.starts_with(name + "="); });
  return found == flags.end() ? "" : found->substr(name.size() + 1);
}

void reach_keyspace(ReachedKeyspace& part, const Command& command, std::string endpoints, std::string user) {
  if (endpoints.empty()) {
    const auto pool = look_at_pool(*command.connect(), part.name);
    if (!pool || pool->keyspaces().empty()) {
      throw Failure{
          kError, fmt::format("this endpoint tells of no keyspace {}; if there is one, add --at {}=ENDPOINTS",
                              quote(part.name), part.name)};
    }
    endpoints = fmt::format("{}", fmt::join(pool->keyspaces(0).addresses(), ","));
  }
  if (user.empty()) user = command.user_and_password();
  std::vector<std::string> words = command.words_of_connection(!endpoints.starts_with("http://"));
  words.push_back("--endpoints=" + endpoints);
  if (!user.empty()) words.push_back("--user=" + user);
  part.command = std::make_unique<Command>("txn", "", "");
  const int code = part.command->run(std::move(words), [&] {
    part.cluster = part.command->connect();
    return kOk;
  });
  if (code != kOk) throw Failure{code, "keyspace " + part.name + " can not be reached"};
}

}  // namespace

std::map<std::string, etcdserverpb::TxnResponse> run_across(
    const Command& command, const std::map<std::string, etcdserverpb::TxnRequest>& txns,
    const std::vector<std::string>& at, const std::vector<std::string>& as) {
  for (const auto* flags : {&at, &as}) {
    for (const std::string& flag : *flags) {
      if (!flag.contains('=') || !txns.contains(flag.substr(0, flag.find('='))))
        throw Failure{kBadArguments,
                      "--at and --as take KEYSPACE=..., with a keyspace that the transaction names"};
    }
  }
  std::vector<ReachedKeyspace> reached;
  std::vector<client::KeyspacePart> parts;
  for (const auto& [name, txn] : txns) {
    ReachedKeyspace& keyspace = reached.emplace_back(ReachedKeyspace{name});
    reach_keyspace(keyspace, command, given_for(at, name), given_for(as, name));
    parts.push_back({name, keyspace.cluster.get(), txn});
  }
  const auto done = client::transact(std::move(parts));
  if (!done) throw Failure{kError, done.error().message};
  std::map<std::string, etcdserverpb::TxnResponse> responses;
  for (const auto& [name, response] : done->responses) {
    if (!response) {
      throw Failure{kError, fmt::format("the transaction is carried out, but keyspace {} gave no answer: {}",
                                        name, response.error().message)};
    }
    responses[name] = *response;
  }
  return responses;
}

}  // namespace quorate::cli
