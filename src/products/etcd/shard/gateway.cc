#include "etcd/shard/gateway.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/model/watch_hub.h"
#include "etcd/shard/shard_model.h"

namespace quorate::shard {
namespace {

using etcd::Op;

void add_ties(const etcdserverpb::TxnRequest& txn, std::vector<Tie>& ties) {
  for (const auto* branch : {&txn.success(), &txn.failure()}) {
    for (const auto& op : *branch) {
      if (op.has_request_txn()) add_ties(op.request_txn(), ties);
      if (op.request_put().lease() != 0) ties.push_back({op.request_put().lease(), op.request_put().key()});
    }
  }
}

Result as_deletion(Result result) {
  etcdserverpb::TxnResponse txn;
  if (result.error != Error::none || !parse(result.body.view(), txn) || txn.responses().empty())
    return result;
  auto& deletion = *txn.mutable_responses(0)->mutable_response_delete_range();
  deletion.clear_header();
  result.body = Bytes::adopt(deletion.SerializeAsString());
  return result;
}

Result too_busy() {
  return {Error::unavailable, 0,
          Bytes::literal("quorate: the write did not get its turn in time; nothing was written")};
}

}  // namespace

void Gateway::changed() {
  etcd::WatchHub& hub = watches();
  if (has_watchers_) watches_.changed();
  if (std::exchange(gave_watchers_, false) && !has_watchers_) static_cast<etcd::Hub&>(hub).wake_lagging();
  keeper_.changed();
  transactions_.line().stir();
}

void Gateway::tend() {
  keeper_.tend();
  transactions_.tend();
}

etcd::WatchHub& Gateway::watches() {
  etcd::EtcdModel& model = reach_.host.model();
  if (reach_.root.sharded()) {
    if (!std::exchange(has_watchers_, true)) watches_.take_over(model.move_watchers(reach_.root.since()));
    return watches_;
  }
  if (std::exchange(has_watchers_, false)) {
    static_cast<etcd::Hub&>(model.watches()).move_in(watches_.move_out());
    gave_watchers_ = true;
  }
  return model.watches();
}

// ---- Commands.

Future<Result> Gateway::execute(Bytes command) {
  if (!reach_.root.sharded()) {  // a transaction across keyspaces holds the keys
    Result written = co_await transactions_.line().write(command);
    if (written.error != Error::sharded) co_return written;
  }
  std::string_view rest = command.view();
  etcd::Caller caller;
  if (!take_caller(rest, caller) || rest.empty()) co_return Result{Error::malformed, 0, {}};
  const auto op = static_cast<Op>(rest.front());
  Result result;
  if (op == Op::put || op == Op::delete_range || op == Op::txn) {
    Writing asked{Who::of(caller), command.slice(command.size() - rest.size()), false, reach_.deadline()};
    result = co_await write(std::move(asked));
    co_return result;
  }
  const Who who = Who::of(caller);
  etcdserverpb::LeaseRevokeRequest lease;  // a renewal has the same field
  if ((op == Op::lease_revoke || op == Op::lease_keep_alive) && rights_.restricts(who) &&
      parse(rest.substr(1), lease) && lease.id() != 0) {
    const std::vector<LeaseId> leases{lease.id()};
    result = co_await rights_.judge_leases(who, etcd::Need::write, leases);
    if (result.error != Error::none) co_return result;
  }
  result = co_await propose(command);
  etcdserverpb::CompactionRequest compaction;
  if (op == Op::compact && result.error == Error::none && parse(rest.substr(1), compaction) &&
      compaction.physical())
    result = co_await await_sweeps(std::move(result), compaction.revision());
  co_return result;
}

Future<Result> Gateway::propose(Bytes command) {
  const Host::Answer answer = co_await reach_.host.propose(std::move(command));
  co_return answer ? codec::decode<Result>(*answer).value_or(no_sequencer()) : no_sequencer();
}

Future<Result> Gateway::await_sweeps(Result compacted, Revision revision) {
  const Instant deadline = reach_.host.now() + 15 * reach_.settings.timeout;
  for (std::string from; true;) {
    if (!reach_.root.sharded()) co_return compacted;
    const Shard shard = reach_.root.shard_of(from);
    Reply reply = co_await reach_.force(shard.id, revision, reach_.deadline());
    while (reply.standing.sweeping) {
      ShardCommand sweep = SweepOn();
      reply = co_await reach_.send(shard.id, std::move(sweep), reach_.deadline());
    }
    if (reply.status == Status::silent) co_return reach_.unanswered(shard.id, true);
    if (reply.standing.compacted < revision) {  // it is held, or is being copied
      if (reach_.host.now() >= deadline)
        co_return refusal("the history is compacted, but a shard that is being copied still has it");
      co_await reach_.host.after(20ms);
      continue;
    }
    if (shard.span.end.empty()) co_return compacted;
    from = shard.span.end;
  }
}

Future<Result> Gateway::vouch(Writing& write, const std::vector<Tie>& ties) {
  if (ties.empty() || write.vouched || !rights_.restricts(write.who)) co_return Result();
  std::vector<LeaseId> leases;
  for (const Tie& tie : ties) {
    if (std::ranges::count(leases, tie.lease) == 0) leases.push_back(tie.lease);
  }
  write.vouched = true;
  Result result = co_await rights_.judge_leases(write.who, etcd::Need::write, std::move(leases));
  co_return result;
}

// It is tried again only when it is known not to have happened.
Future<Result> Gateway::write(Writing write) {
  const auto op = static_cast<Op>(write.command.view().front());
  const std::string_view request = write.command.view().substr(1);
  etcdserverpb::TxnRequest txn;
  std::vector<Tie> ties;
  Error error = Error::malformed;
  if (op == Op::put) {
    const auto put = etcd::Put::parse(request);
    if (put) error = etcd::validate(*put);
    if (put && put->lease != 0) ties.push_back({put->lease, std::string(put->key)});
  } else if (op == Op::txn ? parse(request, txn)
                           : parse(request, *txn.add_success()->mutable_request_delete_range())) {
    error = etcd::validate(txn);
    add_ties(txn, ties);
  }
  if (error != Error::none) co_return Result{error, reach_.root.revision(), {}};
  for (int tries = 0; reach_.host.now() < write.deadline; ++tries) {
    if (tries > 1) co_await reach_.host.after(std::min(tries, 20) * 1ms);
    if (!ties.empty()) {
      Result judged = co_await vouch(write, ties);
      if (judged.error != Error::none) co_return judged;
    }
    if (!reach_.root.sharded()) {
      Result result = co_await propose(etcd::on_behalf(write.who.caller(), write.command));
      if (result.error != Error::sharded) co_return result;
      continue;
    }
    Future<Clerk::Written> writing =
        op == Op::put ? clerk_.write(reach_.root.shard_of(etcd::Put::parse(request)->key).id, write, ties)
                      : try_write(write, txn, ties);
    Clerk::Written written = co_await writing;
    if (written) co_return *std::move(written);
  }
  co_return too_busy();
}

Future<Clerk::Written> Gateway::try_write(Writing write, const etcdserverpb::TxnRequest& txn,
                                          std::vector<Tie> ties) {
  const Plan plan(txn, reach_.root);
  const bool deletes = static_cast<Op>(write.command.view().front()) == Op::delete_range;
  Clerk::Written written;
  if (plan.pieces().size() <= 1) {
    const ShardId shard = plan.pieces().empty() ? reach_.root.shard_of({}).id : plan.pieces().front().shard;
    written = co_await clerk_.write(shard, std::move(write), std::move(ties));
    co_return written;
  }
  written = co_await transactions_.run(std::move(write), txn);
  if (written && deletes) written = as_deletion(*std::move(written));
  co_return written;
}

Future<Or<Transactions::Holding>> Gateway::hold(Who who, etcdserverpb::TxnRequest request, std::string secret,
                                                std::optional<Foreign> leader) {
  if (const Error error = etcd::validate(request); error != Error::none)
    co_return std::unexpected(Result{error, 0, {}});
  Writing asked{std::move(who), etcd::command(Op::txn, request.SerializeAsString()), false,
                reach_.deadline()};
  std::vector<Tie> ties;
  add_ties(request, ties);
  while (reach_.host.now() < asked.deadline) {
    Result judged = co_await vouch(asked, ties);
    if (judged.error != Error::none) co_return std::unexpected(std::move(judged));
    auto holding = co_await transactions_.hold(asked, request, secret, leader);
    if (holding) co_return *std::move(holding);
    co_await reach_.host.after(1ms);
  }
  co_return std::unexpected(too_busy());
}

Future<Or<std::vector<std::string>>> Gateway::lease_keys(Who who, LeaseId lease) {
  auto keys = co_await reads_.lease_keys(lease);
  for (std::size_t i = 0; keys && i < keys->size(); ++i) {
    const Error error = reach_.host.model().users().permits(who.caller(), etcd::Need::read, (*keys)[i]);
    if (error != Error::none) co_return std::unexpected(Result{error, 0, {}});
  }
  co_return keys;
}

// ---- Operators.

Future<std::string> Gateway::await_rest(bool until_purged) {
  const Host::Answer fresh = co_await reach_.host.refresh();
  if (!fresh) co_return "the keyspace has no leader";
  for (const Instant deadline = reach_.host.now() + 4 * reach_.settings.timeout;
       reach_.root.reshape() || reach_.root.purging();) {
    if (!reach_.root.reshape() && !until_purged) break;
    if (reach_.host.now() >= deadline)
      co_return "shards are being split or merged: try again when that is over";
    co_await reach_.host.after(20ms);
  }
  co_return std::string();
}

Future<std::string> Gateway::split(std::vector<std::string> keys) {
  std::ranges::sort(keys);
  keys.erase(std::ranges::unique(keys).begin(), keys.end());
  if (!keys.empty() && keys.front().empty()) co_return "a shard can not begin with the empty key";
  const Sequencer& root = reach_.root;
  for (;;) {
    std::string objection = co_await await_rest();
    if (!objection.empty()) co_return objection;
    std::erase_if(
        keys, [&](const std::string& key) { return root.sharded() && root.shard_of(key).span.begin == key; });
    if (keys.empty() && root.sharded()) co_return objection;
    BeginReshape begin{.by_hand = true};
    const Shard shard = root.sharded() ? root.shard_of(keys.front()) : Shard();
    if (root.sharded()) begin.sources.push_back(shard.id);
    std::ranges::copy_if(keys, std::back_inserter(begin.cuts),
                         [&](const std::string& key) { return shard.span.contains(key); });
    const ShardId next = root.next_id();
    objection = co_await reshaper_.reshape(std::move(begin));
    // Another reshape may have come first.
    if (!objection.empty() && !(root.reshape() && root.next_id() != next)) co_return objection;
  }
}

Future<std::string> Gateway::merge(std::string key) {
  std::string objection = co_await await_rest(true);
  if (!objection.empty()) co_return objection;
  const auto shards = reach_.root.shards({{}, key + '\0'});
  if (shards.size() < 2 || shards.back()->span.begin != key)
    co_return "no shard begins with that key: `quorate shard list` shows them";
  BeginReshape begin = keeper_.merge_of(*shards[shards.size() - 2], *shards.back());
  objection = co_await reshaper_.reshape(std::move(begin));
  co_return objection;
}

Future<std::string> Gateway::bring_home() {
  std::string objection = co_await await_rest(true);
  if (!objection.empty() || !reach_.root.sharded()) co_return objection;
  BeginReshape begin{.home = true};
  for (const Shard* shard : reach_.root.shards()) begin.sources.push_back(shard->id);
  objection = co_await reshaper_.reshape(std::move(begin));
  co_return objection;
}

Future<std::vector<Gateway::Listed>> Gateway::list() {
  std::vector<Future<Nothing>> surveys;
  for (const Shard* shard : reach_.root.shards()) surveys.push_back(keeper_.survey(shard->id));
  co_await all_of(std::move(surveys));
  keeper_.add_up();
  std::vector<Listed> all;
  for (const Shard* shard : reach_.root.shards())
    all.push_back({*shard, reach_.seen[shard->id].standing, keeper_.load(shard->id)});
  co_return all;
}

}  // namespace quorate::shard
