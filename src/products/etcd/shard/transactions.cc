#include "etcd/shard/transactions.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/shard/shard_model.h"

namespace quorate::shard {
namespace {

using Written = Clerk::Written;

constexpr Duration longest_across = 30s;

// Permissions are those of keys. A transaction that names none could hold a keyspace without any.
bool names_a_key(const etcdserverpb::TxnRequest& txn) {
  const auto does = [](const etcdserverpb::RequestOp& op) {
    return !op.has_request_txn() || names_a_key(op.request_txn());
  };
  return !txn.compare().empty() || std::ranges::any_of(txn.success(), does) ||
         std::ranges::any_of(txn.failure(), does);
}

Result no_key() { return refusal("the transaction names no key here"); }

}  // namespace

Future<Written> Transactions::run(Writing write, const etcdserverpb::TxnRequest& request) {
  Held held(request, reach_);
  Written written = co_await prepare(held, write, std::string());
  if (!written || written->error != Error::none) co_return written;
  Branch branch = branch_of(held, held.plan.succeeds());
  if (branch.error != Error::none) {
    abort(held.open);
    co_return Result{branch.error, held.facts.revision, {}};
  }
  written = co_await decide(held, std::move(branch.decision), std::vector<Foreign>(), write.deadline);
  co_return written;
}

Future<Written> Transactions::prepare(Held& held, const Writing& write, std::string secret) {
  Take take{.together = true, .secret = std::move(secret)};
  bool has_leases = false;
  for (const Plan::Piece& piece : held.plan.pieces()) {
    take.wants.push_back({piece.shard, 1, piece.ties});
    has_leases = has_leases || !piece.ties.empty();
    // The others are not held for a shard that has stopped answering. Any command shows whether it does now.
    if (!reach_.is_silent(piece.shard)) continue;
    ShardCommand nothing = Deliver();
    const Reply reply = co_await reach_.send(piece.shard, std::move(nothing), write.deadline);
    if (reply.status == Status::silent) co_return reach_.unanswered(piece.shard, false);
  }
  const auto taken = co_await reach_.tell(std::move(take), write.deadline);
  if (!taken) co_return no_sequencer();
  if (!taken->open) co_return std::nullopt;
  held.open = *taken->open;
  Written written = Result{rights_.judge(write.who, write.command), held.open.revision - 1, {}};
  if (written->error == Error::none && has_leases && !write.vouched && rights_.restricts(write.who))
    written.reset();
  if (written && written->error == Error::none) written = co_await vote(held, write.deadline);
  if (!written || written->error != Error::none) abort(held.open);
  co_return written;
}

Future<Written> Transactions::vote(Held& held, Instant deadline) {
  const auto& pieces = held.plan.pieces();
  std::vector<Bytes> works;
  for (const Plan::Piece& piece : pieces) works.push_back(codec::encode(held.plan.part_of(piece)));
  held.party.begin(works);
  held.facts.revision = held.open.revision - 1;
  std::vector<Future<Reply>> sent;
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const Turn& turn = held.open.shares[i].turn;
    held.facts.leases.insert(held.facts.leases.end(), turn.leases.begin(), turn.leases.end());
    held.facts.compacted = turn.compacted;
    sent.push_back(
        reach_.deliver(pieces[i].shard, {turn, Prepare{held.party.message_to_share(i)}}, deadline));
  }
  const std::vector<Reply> replies = co_await all_of(std::move(sent));
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    if (replies[i].status == Status::silent) co_return reach_.unanswered(pieces[i].shard, false);
  }
  for (std::size_t i = 0; i < pieces.size(); ++i) {
    const auto vote = codec::decode<Vote>(replies[i].body);
    if (replies[i].status != Status::done || !vote) co_return std::nullopt;
    if (vote->error != Error::none) co_return Result{vote->error, held.facts.revision, {}};
    held.plan.learn(pieces[i], vote->findings);
    held.party.hear_share(i, vote->message);
    held.facts.compacted = std::max(held.facts.compacted, replies[i].standing.compacted);
  }
  co_return held.party.commits() ? Written(Result()) : std::nullopt;
}

Transactions::Branch Transactions::branch_of(const Held& held, bool succeeded) {
  Decision decision{.records = held.party.records(), .succeeded = succeeded};
  if (held.own) return {succeeded ? held.own->on_success : held.own->on_failure, std::move(decision)};
  const Plan::Path path = held.plan.path(succeeded, held.facts);
  for (const Plan::Piece& piece : held.plan.pieces()) decision.taken.push_back(Plan::taken(piece, path));
  return {path.error, std::move(decision)};
}

// Nobody has decided it, and nobody but its coordinator can. So the shards need not wait for the sequencer.
Future<Nothing> Transactions::abort(Open open) {
  const RootCommand command = Resolve{open.revision};
  reach_.announce(std::move(open), reach_.host.now());
  co_await reach_.tell(command, reach_.deadline());
  co_return Nothing();
}

Future<Written> Transactions::decide(Held& held, Decision decision, std::vector<Foreign> followers,
                                     Instant deadline) {
  const bool succeeded = decision.succeeded;
  RootCommand command = Decide{held.open.revision, std::move(decision), std::move(followers)};
  auto decided = co_await reach_.tell(std::move(command), deadline);
  if (!decided) co_return no_sequencer();
  Written written = co_await collect(held, *std::move(decided), succeeded, deadline);
  co_return written;
}

// A transaction that the sequencer does not know may be one that others have carried out and forgotten. Only
// its shards can tell.
Future<Written> Transactions::collect(Held& held, RootReply resolved, bool succeeded, Instant deadline) {
  if (held.own) co_return collect_own(held, resolved, succeeded);
  const Open open = resolved.open.value_or(held.open);
  if (!open.decision && (resolved.open || !resolved.doubt)) {
    reach_.announce(open, reach_.host.now());
    co_return std::nullopt;
  }
  std::vector<Reply> replies = co_await reach_.announce(open, deadline);
  std::vector<Future<Reply>> asked;
  for (std::size_t i = 0; i < replies.size(); ++i)
    asked.push_back(reach_.outcome(open.shares[i], std::move(replies[i]), false, deadline));
  replies = co_await all_of(std::move(asked));
  if (!open.decision && std::ranges::count(replies, Status::voided, &Reply::status) != 0)
    co_return std::nullopt;
  const Plan::Path path = held.plan.path(open.decision ? open.decision->succeeded : succeeded, held.facts);
  Plan::Responses responses;
  for (std::size_t i = 0; i < replies.size(); ++i) {
    const auto result = codec::decode<Result>(replies[i].body);
    if (replies[i].status != Status::done || !result) co_return reach_.unanswered(open.shares[i].shard, true);
    etcdserverpb::TxnResponse part;
    if (result->error != Error::none || !parse(result->body.view(), part)) co_return as_told(*result);
    int next = 0;
    for (const std::size_t op : held.plan.pieces()[i].ops) {
      if (std::ranges::binary_search(path.ops, op) && next < part.responses_size())
        responses[op].push_back(std::move(*part.mutable_responses(next++)));
    }
  }
  co_return held.plan.answer(path, std::move(responses), held.facts.revision);
}

// ---- A keyspace without shards.

// Who may not run the transaction must not hold the keys either. Only a fresh state refuses.
Future<Result> Transactions::judge(Writing write) {
  if (rights_.judge(write.who, write.command) == Error::none) co_return Result();
  const Host::Answer fresh = co_await reach_.host.refresh();
  co_return fresh ? Result{rights_.judge(write.who, write.command), reach_.root.revision(), {}}
                  : no_sequencer();
}

// A node that has seen no place yet would pass a refusal for a holder on to its client. So the first place
// holds nothing, and stays for a while.
Future<Result> Transactions::admit(Who who, etcdserverpb::TxnRequest request) {
  if (!names_a_key(request)) co_return no_key();
  if (!reach_.root.untouched()) co_return Result();
  const bool may_use_pool = reach_.host.may_use_pool(!rights_.restricts(who));
  Writing write{std::move(who), etcd::command(etcd::Op::txn, request.SerializeAsString())};
  Result judged = co_await judge(std::move(write));
  if (judged.error != Error::none) co_return judged;
  if (!may_use_pool) {
    co_return refusal(
        "a transaction across keyspaces needs a pool, and only root may found one, since that rules out "
        "release 0.2. Root does so with `quorate node token`");
  }
  const std::string objection = co_await reach_.host.permit_shards();
  if (!objection.empty())
    co_return refusal("a transaction across keyspaces needs what shards need, and " + objection);
  const RootCommand command = Hold();
  const auto placed = co_await reach_.tell(command, reach_.deadline());
  if (!placed) co_return no_sequencer();
  co_await reach_.host.after(reach_.settings.patience / 2);
  if (placed->open) abort(*placed->open);
  co_return Result();
}

Future<Written> Transactions::prepare_own(Held& held, const Writing& write, std::string secret) {
  Result judged = co_await judge(write);
  if (judged.error != Error::none) co_return judged;
  held.party.begin(std::vector<Bytes>(1, write.command.slice(1)));
  const RootCommand command = Hold{std::move(secret), held.party.message_to_share(0)};
  const OwnKeys& keys = reach_.root.own_keys();
  // If it is not the first at once, it asks again when it is.
  for (int asked = 0; asked < 2 && !held.own; ++asked) {
    const auto placed = co_await reach_.tell(command, write.deadline);
    if (!placed) co_return no_sequencer();
    if (!placed->open) break;
    held.open = *placed->open;
    const bool first = co_await line_.await_turn(held.open.revision, write.deadline);
    if (!first) break;
    held.own = keys.holder();
  }
  Written written;
  if (held.own) held.party.hear_share(0, held.own->vote);
  if (held.party.commits())
    written = Result{rights_.judge(write.who, write.command), reach_.root.revision(), {}};
  if (held.open.revision != 0 && (!written || written->error != Error::none)) co_await abort(held.open);
  co_return written;
}

// The replica here has applied the command that `resolved` answers, and so the holder's end.
Written Transactions::collect_own(const Held& held, const RootReply& resolved, bool succeeded) {
  if (resolved.open && resolved.open->decision) {
    succeeded = resolved.open->decision->succeeded;
    reach_.announce(*resolved.open, reach_.deadline());
  }
  if (!held.own->ended)
    return Result{
        Error::unavailable, 0,
        Bytes::literal("quorate: this node has missed the outcome; the write may have been carried out")};
  if (!held.own->result) return std::nullopt;
  Result result = *held.own->result;
  etcdserverpb::TxnResponse response;
  if (result.error != Error::none || !parse(result.body.view(), response)) return as_told(std::move(result));
  response.set_succeeded(succeeded);
  result.body = Bytes::adopt(response.SerializeAsString());
  return result;
}

// ---- Across keyspaces.

Future<std::optional<Or<Transactions::Holding>>> Transactions::hold(Writing write,
                                                                    etcdserverpb::TxnRequest request,
                                                                    std::string secret,
                                                                    std::optional<Foreign> leader) {
  auto held = std::make_unique<Held>(std::move(request), reach_);
  const bool sharded = reach_.root.sharded();
  if (!names_a_key(held->request)) co_return std::unexpected(no_key());
  Future<Written> preparing = sharded ? prepare(*held, write, secret) : prepare_own(*held, write, secret);
  const Written written = co_await preparing;
  if (!written) co_return std::nullopt;
  if (written->error != Error::none) co_return std::unexpected(*written);
  const Branch success = branch_of(*held, true);
  const Branch failure = branch_of(*held, false);
  const Holding holding{held->open.revision, sharded ? held->plan.succeeds() : held->own->compares_hold,
                        success.error, failure.error};
  if (leader) {
    Bind bind{holding.revision, {*leader}};
    if (success.error == Error::none) bind.pledge.on_success = success.decision;
    if (failure.error == Error::none) bind.pledge.on_failure = failure.decision;
    const auto bound = co_await reach_.tell(std::move(bind), write.deadline);
    if (!bound) co_return std::unexpected(no_sequencer());
    if (!bound->open) {  // it was aborted, or has followed a leader that was
      reach_.announce(held->open, reach_.host.now());
      co_return std::nullopt;
    }
  }
  held->follows = leader.has_value();
  held->since = reach_.host.now();
  across_[secret] = std::move(held);
  co_return holding;
}

Future<Written> Transactions::conclude(Conclusion conclusion) {
  const auto found = across_.find(conclusion.secret);
  if (found == across_.end())
    co_return refusal("this node does not hold that transaction. The first of its keyspaces has the outcome");
  const std::unique_ptr<Held> held = std::move(across_.extract(found).mapped());
  const Instant deadline = reach_.deadline();
  Written written;
  if (held->follows) {
    auto resolved = co_await reach_.resolve(held->open.revision, deadline);
    if (!resolved) co_return no_sequencer();
    resolved->doubt = true;
    written = co_await collect(*held, *std::move(resolved), conclusion.succeeded, deadline);
    co_return written;
  }
  Branch branch = branch_of(*held, conclusion.succeeded);
  if (!conclusion.commit || branch.error != Error::none) {
    co_await abort(held->open);
    co_return std::nullopt;
  }
  written = co_await decide(*held, std::move(branch.decision), std::move(conclusion.followers), deadline);
  co_return written;
}

void Transactions::tend() {
  line_.stir();
  std::erase_if(across_,
                [this](const auto& each) { return reach_.host.now() - each.second->since > longest_across; });
}

}  // namespace quorate::shard
