// The client's side of Hold and Conclude (api/proto/shards.proto).
#include "client/across.h"

#include <algorithm>
#include <optional>
#include <span>
#include <utility>

#include <openssl/rand.h>

#include "api/proto/shards.pb.h"
#include "client/etcd.h"

namespace quorate::client {
namespace {

constexpr Rpc<quoratepb::ShardHoldRequest, quoratepb::ShardHoldResponse> hold_rpc{"/quoratepb.Shards/Hold"};
constexpr Rpc<quoratepb::ShardConcludeRequest, quoratepb::ShardConcludeResponse> conclude_rpc{
    "/quoratepb.Shards/Conclude"};
constexpr std::size_t most_keyspace_parts = 64;
constexpr std::chrono::milliseconds between_tries{10};

Status of_part(const KeyspacePart& part, Code code, const std::string& why) {
  return {code, "keyspace " + part.keyspace + ": " + why, false};
}

class Attempt {
 public:
  explicit Attempt(std::span<const KeyspacePart> parts) : parts_(parts) {}

  // Code::aborted: nothing was written, and another try may do better.
  std::expected<Transacted, Status> run() {
    unsigned char secret[16];
    if (RAND_bytes(secret, sizeof secret) != 1)
      return std::unexpected(Status{Code::internal, "this machine gives no random bytes", false});
    hold_.set_secret(secret, sizeof secret);
    conclude_.set_secret(hold_.secret());
    Status refused = hold_all();
    if (refused.ok()) return commit();
    for (const KeyspacePart& part : parts_.first(held_.size()))
      (void)part.cluster->call(conclude_rpc, conclude_);
    return std::unexpected(std::move(refused));
  }

 private:
  Status hold_all() {
    for (const KeyspacePart& part : parts_) {
      if (Status refused = hold(part); !refused.ok()) return refused;
    }
    conclude_.set_succeeded(std::ranges::all_of(held_, &quoratepb::ShardHoldResponse::compares_hold));
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      const std::string& why =
          conclude_.succeeded() ? held_[i].success_refusal() : held_[i].failure_refusal();
      if (!why.empty()) return of_part(parts_[i], Code::failed_precondition, why);
    }
    return {};
  }

  Status hold(const KeyspacePart& part) {
    *hold_.mutable_txn() = part.txn;
    const auto held = part.cluster->call(hold_rpc, hold_);
    if (!held) {
      const bool passing = held.error().code == Code::unavailable && held.error().may_have_happened;
      return of_part(part, passing ? Code::aborted : held.error().code, held.error().message);
    }
    held_.push_back(*held);
    // The keyspaces ask each other by these names. With a wrong one, only some of them would commit.
    if (held->keyspace() != part.keyspace)
      return of_part(part, Code::invalid_argument, "its endpoints are those of keyspace " + held->keyspace());
    if (held->cluster() != held_.front().cluster())
      return of_part(part, Code::invalid_argument, "it is not in the pool of " + parts_.front().keyspace);
    quoratepb::ShardHeld& named = held_.size() == 1 ? *hold_.mutable_first() : *conclude_.add_others();
    named.set_keyspace(part.keyspace);
    named.set_revision(held->revision());
    return {};
  }

  // The first keyspace decides. If its answer is lost, each of the others knows the outcome too.
  std::expected<Transacted, Status> commit() {
    conclude_.set_commit(true);
    Transacted done{conclude_.succeeded()};
    std::optional<bool> committed;
    for (const KeyspacePart& part : parts_) {
      auto concluded = part.cluster->call(conclude_rpc, conclude_);
      conclude_.clear_others();
      if (concluded && !committed) committed = concluded->committed();
      if (concluded && concluded->committed()) {
        done.responses.emplace(part.keyspace, std::move(*concluded->mutable_txn()));
        continue;
      }
      const Status lost = concluded ? Status{Code::internal, "it has aborted its part"} : concluded.error();
      done.responses.emplace(part.keyspace, std::unexpected(lost));
    }
    if (committed.value_or(false)) return done;
    if (committed) return std::unexpected(Status{Code::aborted, "the transaction was aborted", false});
    const auto& [first, lost] = *done.responses.begin();
    return std::unexpected(
        Status{lost.error().code, "the transaction may have been carried out, but keyspace " + first +
                                      " gave no answer: " + lost.error().message});
  }

  std::span<const KeyspacePart> parts_;
  quoratepb::ShardHoldRequest hold_;
  quoratepb::ShardConcludeRequest conclude_;
  std::vector<quoratepb::ShardHoldResponse> held_;
};

}  // namespace

std::expected<void, Status> log_in(Options& options, const std::string& user, const std::string& password) {
  rpc::pb::AuthenticateRequest request;
  request.set_name(user);
  request.set_password(password);
  Options anybody = options;
  anybody.prove = nullptr;
  std::erase_if(anybody.metadata, [](const auto& each) { return each.first == "token"; });
  const auto prove = [anybody, request]() -> std::expected<Metadata, Status> {
    const auto answer = Client(anybody).call(rpc::authenticate, request);
    if (answer) return Metadata{{"token", answer->token()}};
    // As etcdctl has it, a cluster that asks nobody who they are serves those who say it, too.
    if (answer.error().message == "etcdserver: authentication is not enabled") return Metadata();
    return std::unexpected(answer.error());
  };
  const auto token = prove();
  if (!token) return std::unexpected(token.error());
  options.metadata = anybody.metadata;
  options.metadata.insert(options.metadata.end(), token->begin(), token->end());
  options.prove = prove;
  return {};
}

std::expected<Transacted, Status> transact(std::vector<KeyspacePart> parts) {
  if (parts.empty() || parts.size() > most_keyspace_parts)
    return std::unexpected(Status{Code::invalid_argument, "a transaction has 1 to 64 keyspaces", false});
  for (const KeyspacePart& part : parts) {
    if (part.cluster == nullptr)
      return std::unexpected(of_part(part, Code::invalid_argument, "it has no client"));
    if (std::ranges::count(parts, part.keyspace, &KeyspacePart::keyspace) != 1)
      return std::unexpected(of_part(part, Code::invalid_argument, "it has two parts"));
  }
  Client& first = *parts.front().cluster;
  const Time deadline = Clock::now() + first.options().command_timeout;
  std::ranges::sort(parts, {}, &KeyspacePart::keyspace);  // so no two transactions wait for each other
  for (;;) {
    auto done = Attempt(parts).run();
    if (done || done.error().code != Code::aborted || done.error().may_have_happened ||
        Clock::now() >= deadline)
      return done;
    first.loop().run_until([] { return false; }, Clock::now() + between_tries);
  }
}

}  // namespace quorate::client
