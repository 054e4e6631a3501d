#include "etcd/shard/own_keys.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/model/write.h"
#include "etcd/shard/party.h"
#include "etcd/shard/sequencer.h"
#include "etcd/shard/shard_model.h"

namespace quorate::shard {
namespace {

constexpr std::string_view counts_row = "own/counts";
constexpr std::string_view holder_row = "own/holder";

// The comparisons of all keyspaces choose the branch.
etcdserverpb::TxnRequest branch_alone(const etcdserverpb::TxnRequest& txn, bool succeeded) {
  etcdserverpb::TxnRequest branch;
  *branch.mutable_success() = succeeded ? txn.success() : txn.failure();
  return branch;
}

etcd::View spending(etcd::View view, etcd::Effort& effort) {
  view.effort = &effort;
  return view;
}

models::Stepwise<Error> objection_to_branch(const etcdserverpb::TxnRequest& txn, bool succeeded,
                                            const etcd::Keys& keys) {
  const etcdserverpb::TxnRequest branch = branch_alone(txn, succeeded);
  etcd::Effort effort(most_rows_read, most_answer_bytes);
  const etcd::View view = spending(keys.view, effort);
  const Error error = co_await etcd::objection(branch, view, keys.leases, keys.pace);
  co_return error;
}

}  // namespace

void OwnKeys::open(const storage::Reader& rows, etcd::State& state) {
  state_ = &state;
  counts_ = {};
  holder_.reset();
  asked_ = {};
  etcd::for_each_extension_row(rows, "own/", [this](std::string_view name, const Bytes& value) {
    if (name == counts_row) counts_ = codec::decode<Counts>(value).value_or(Counts());
    if (name == holder_row)
      holder_ = std::make_shared<Holder>(codec::decode<Holder>(value).value_or(Holder()));
  });
  committed();
}

Revision OwnKeys::first() const {
  if (holder_) return counts_.held;
  const auto next = opens_.upper_bound(counts_.held);
  return next == opens_.end() ? 0 : next->first;
}

std::optional<Open> OwnKeys::enter(const Hold& hold, storage::Transaction& txn) {
  const auto known = std::ranges::find_if(
      opens_, [&](const auto& each) { return !hold.secret.empty() && each.second.secret == hold.secret; });
  if (known != opens_.end()) {
    if (!holder_ && first() == known->first) asked_ = hold.message;
    return known->second;
  }
  if (opens_.size() >= most_open_transactions) return std::nullopt;
  if (first() == 0) asked_ = hold.message;
  ++counts_.placed;
  etcd::set_extension_row(*state_, txn, counts_row, codec::encode(counts_));
  return Open{.revision = counts_.placed, .secret = hold.secret};
}

bool OwnKeys::has_work() const {
  if (!holder_) return !asked_.empty();
  const auto open = opens_.find(counts_.held);
  return open == opens_.end() || open->second.decision;
}

models::Stepwise<bool> OwnKeys::work(const etcd::Keys& keys, storage::Transaction& txn) {
  if (holder_) {
    const auto open = opens_.find(counts_.held);
    if (open != opens_.end()) co_await commit(*open->second.decision, keys);
    std::exchange(holder_, nullptr)->ended = true;
  } else {
    co_await prepare(std::exchange(asked_, Bytes()), keys);
    etcd::set_extension_row(*state_, txn, counts_row, codec::encode(counts_));
  }
  etcd::set_extension_row(*state_, txn, holder_row, holder_ ? codec::encode(*holder_) : Bytes());
  co_return true;
}

// As at a shard, the vote is yes whatever is found. The client commits no branch that can not run.
models::Stepwise<bool> OwnKeys::prepare(Bytes message, const etcd::Keys& keys) {
  Party party = Party::participant(commit_);
  party.hear_coordinator(std::move(message));
  etcdserverpb::TxnRequest txn;
  if (!party.asked() || !parse(party.asked()->work.view(), txn) || etcd::validate(txn) != Error::none)
    co_return false;
  party.vote(true);
  Holder holder{party.records(), party.message_to_coordinator()};
  etcdserverpb::TxnRequest compares;
  *compares.mutable_compare() = txn.compare();
  etcd::Effort effort(most_rows_read, most_answer_bytes);
  const etcd::View view = spending(keys.view, effort);
  std::string succeeded;
  holder.on_success = co_await etcd::execute(compares, view, keys.leases, nullptr, keys.pace, succeeded);
  holder.on_failure = holder.on_success;
  holder.compares_hold = !succeeded.empty();
  if (holder.on_success == Error::none) {
    holder.on_success = co_await objection_to_branch(txn, true, keys);
    holder.on_failure = co_await objection_to_branch(txn, false, keys);
  }
  counts_.held = first();
  holder_ = std::make_shared<Holder>(std::move(holder));
  co_return true;
}

// Neither permissions nor alarms are asked again: other keyspaces may have committed.
models::Stepwise<bool> OwnKeys::commit(const Decision& decision, const etcd::Keys& keys) {
  Party party = Party::participant(commit_, holder_->records);
  party.hear_coordinator(Party::coordinator(commit_, decision.records).message_to_share(0));
  etcdserverpb::TxnRequest txn;
  if (!party.outcome() || !party.outcome()->committed || !parse(party.outcome()->log.view(), txn))
    co_return false;
  const etcdserverpb::TxnRequest branch = branch_alone(txn, decision.succeeded);
  etcd::Effort effort(2 * most_rows_read, most_answer_bytes);  // ample for what the vote has read
  const etcd::View view = spending(keys.view, effort);
  std::string body;
  const Error error = co_await etcd::execute(branch, view, keys.leases, &keys.writer, keys.pace, body);
  if (error != Error::none) body = "!";
  holder_->result = Result{error, keys.writer.revision(), Bytes::adopt(std::move(body))};
  co_return true;
}

}  // namespace quorate::shard
