// The client's side of a transaction across keyspaces (api/proto/shards.proto).
#include <algorithm>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <openssl/rand.h>

#include "api/proto/shards.pb.h"
#include "cli/cluster/pool.h"
#include "cli/shard/shard.h"
#include "cli/text/text.h"

namespace quorate::cli {
namespace {

constexpr client::Rpc<quoratepb::ShardHoldRequest, quoratepb::ShardHoldResponse> hold_rpc{
    "/quoratepb.Shards/Hold", false};
constexpr client::Rpc<quoratepb::ShardConcludeRequest, quoratepb::ShardConcludeResponse> conclude_rpc{
    "/quoratepb.Shards/Conclude", false};

struct KeyspacePart {
  std::string name;
  const etcdserverpb::TxnRequest* txn = nullptr;
  std::unique_ptr<Command> command{};  // with its endpoints and its user
  std::unique_ptr<client::Client> cluster{};
  quoratepb::ShardHoldResponse held{};
};

std::string given_for(const std::vector<std::string>& flags, const std::string& name) {
  const auto found =
      std::ranges::find_if(flags, [&](const std::string& flag) { return flag.starts_with(name + "="); });
  return found == flags.end() ? "" : found->substr(name.size() + 1);
}

void reach_keyspace(KeyspacePart& part, const Command& command, std::string endpoints, std::string user) {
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

// Gives no responses if it was aborted for having kept others waiting.
std::map<std::string, etcdserverpb::TxnResponse> try_across(std::vector<KeyspacePart>& parts) {
  unsigned char random[16];
  if (RAND_bytes(random, sizeof random) != 1) throw Failure{kError, "this machine gives no random bytes"};
  quoratepb::ShardHoldRequest hold;
  quoratepb::ShardConcludeRequest conclude;
  hold.set_secret(random, sizeof random);
  conclude.set_secret(hold.secret());
  const auto give_up = [&](std::size_t held, const KeyspacePart& at, const std::string& why) {
    for (std::size_t i = 0; i < held; ++i) (void)parts[i].cluster->call(conclude_rpc, conclude);
    throw Failure{kError, "keyspace " + at.name + ": " + why};
  };
  conclude.set_succeeded(true);
  for (std::size_t i = 0; i < parts.size(); ++i) {
    *hold.mutable_txn() = *parts[i].txn;
    const auto held = parts[i].cluster->call(hold_rpc, hold);
    if (!held) give_up(i, parts[i], held.error().message);
    parts[i].held = *held;
    conclude.set_succeeded(conclude.succeeded() && held->compares_hold());
    quoratepb::ShardHeld& named = i == 0 ? *hold.mutable_first() : *conclude.add_others();
    named.set_keyspace(parts[i].name);
    named.set_revision(held->revision());
  }
  for (const KeyspacePart& part : parts) {
    const std::string& refusal =
        conclude.succeeded() ? part.held.success_refusal() : part.held.failure_refusal();
    if (!refusal.empty()) give_up(parts.size(), part, refusal);
  }
  conclude.set_commit(true);
  std::map<std::string, etcdserverpb::TxnResponse> responses;
  for (KeyspacePart& part : parts) {
    const auto concluded = part.cluster->call(conclude_rpc, conclude);
    const bool first = &part == &parts.front();
    if (!concluded && (first || !responses.empty())) {
      throw Failure{kError,
                    fmt::format("the transaction {} carried out, but keyspace {} gave no answer: {}",
                                first ? "may have been" : "is", part.name, concluded.error().message)};
    }
    if (concluded && concluded->committed()) responses[part.name] = concluded->txn();
    conclude.clear_others();
  }
  return responses;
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
  std::vector<KeyspacePart> parts;
  for (const auto& [name, txn] : txns)
    reach_keyspace(parts.emplace_back(KeyspacePart{name, &txn}), command, given_for(at, name),
                   given_for(as, name));
  for (const auto deadline = std::chrono::steady_clock::now() + command.patience();;) {
    auto responses = try_across(parts);
    if (!responses.empty()) return responses;
    if (std::chrono::steady_clock::now() >= deadline)
      throw Failure{kError, "the transaction kept others waiting for too long, and was aborted"};
  }
}

}  // namespace quorate::cli
