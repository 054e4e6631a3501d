#include "etcd/shard/reads.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/model/wire.h"
#include "etcd/model/write.h"
#include "etcd/shard/history.h"
#include "etcd/shard/plan.h"
#include "etcd/shard/shard_model.h"

namespace quorate::shard {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::TxnRequest;

constexpr std::size_t small_read = 1U << 20U;

bool is_in_order(const RangeRequest& request) {
  return request.sort_target() == RangeRequest::KEY && request.sort_order() != RangeRequest::DESCEND &&
         request.min_mod_revision() == 0 && request.max_mod_revision() == 0 &&
         request.min_create_revision() == 0 && request.max_create_revision() == 0;
}

bool is_serializable(const TxnRequest& txn) {
  const auto is = [](const etcdserverpb::RequestOp& op) {
    return op.has_request_txn() ? is_serializable(op.request_txn()) : op.request_range().serializable();
  };
  return std::ranges::all_of(txn.success(), is) && std::ranges::all_of(txn.failure(), is);
}

Result result_in(const Or<Bytes>& body) {
  return body ? codec::decode<Result>(*body).value_or(Result{Error::malformed, 0, {}}) : body.error();
}

Result failed(Error error) { return {error, 0, {}}; }

}  // namespace

std::vector<ShardId> Reads::ids(const Span& span) const {
  std::vector<ShardId> found;
  for (const Shard* shard : root_.shards(span)) found.push_back(shard->id);
  return found;
}

Future<Or<Bytes>> Reads::ask(ShardId shard, Question question, Snapshot& snapshot) {
  Query query = reach_.query_of(shard, snapshot.at, std::move(question));
  if (root_.knows(shard)) ++reach_.seen[shard].queries;
  Reply reply = co_await reach_.ask(shard, std::move(query), snapshot.deadline, snapshot.stale);
  if (reply.status == Status::done) {
    if (!snapshot.tally) snapshot.tally = std::make_shared<Tally>(gathered_);
    snapshot.tally->own += reply.body.size();
    *gathered_ += reply.body.size();
    // A small read does not fail for the large ones.
    if (*gathered_ > most_gathered_bytes && snapshot.tally->own > small_read)
      co_return std::unexpected(failed(Error::too_large));
    co_return std::move(reply.body);
  }
  const Revision closed = reply.standing.closed;
  if (reply.status == Status::waiting && closed != 0 && (snapshot.instead == 0 || closed < snapshot.instead))
    snapshot.instead = closed;
  if (reply.status != Status::silent && reply.status != Status::malformed) snapshot.again = true;
  co_return std::unexpected(reply.status == Status::compacted ? failed(Error::compacted)
                                                              : reach_.unanswered(shard, false));
}

bool Reads::retries(Snapshot& snapshot) const {
  if (!snapshot.again || reach_.host.now() >= snapshot.deadline) return false;
  const bool earlier = snapshot.instead != 0 && snapshot.instead >= root_.compacted();
  snapshot = {earlier ? snapshot.instead : root_.revision(), snapshot.deadline, snapshot.stale};
  return true;
}

Future<Result> Reads::range(RangeRequest request) {
  Snapshot snapshot{root_.revision(), reach_.deadline(), request.serializable()};
  for (;;) {
    if (!root_.sharded()) co_return reach_.host.model().range(request);
    Result result = co_await range_at(request, snapshot);
    if (!retries(snapshot)) co_return result;
  }
}

Future<Result> Reads::range_at(const RangeRequest& request, Snapshot& snapshot) {
  if (!root_.sharded()) {
    snapshot.again = true;
    co_return no_sequencer();
  }
  if (request.revision() > snapshot.at) co_return failed(Error::future_revision);
  if (request.revision() > 0 && request.revision() < root_.compacted()) co_return failed(Error::compacted);
  Snapshot read{snapshot.at, snapshot.deadline, snapshot.stale};
  if (request.revision() > 0) read = {request.revision(), snapshot.deadline};
  if (!snapshot.tally) snapshot.tally = std::make_shared<Tally>(gathered_);
  read.tally = snapshot.tally;
  RangeRequest asked = request;
  asked.set_revision(0);
  std::vector<ShardId> shards = ids(Span::of(request.key(), request.range_end()));
  Future<Result> reading = is_in_order(asked) ? in_order(std::move(asked), std::move(shards), read)
                                              : merged(std::move(asked), std::move(shards), read);
  Result result = co_await reading;
  // A compaction of the revision that was asked for is the answer.
  if (read.again && (request.revision() <= 0 || result.error != Error::compacted)) snapshot.again = true;
  if (read.instead != 0) snapshot.instead = read.instead;
  result.revision = snapshot.at;
  co_return result;
}

Future<Reads::Scanned> Reads::scan(ShardId shard, Bytes request, etcd::RangeCursor cursor,
                                   Snapshot& snapshot) {
  std::string records;
  while (!cursor.done) {
    Question question = AskPortion{request, cursor};
    const Or<Bytes> body = co_await ask(shard, std::move(question), snapshot);
    if (!body) co_return Scanned{body.error()};
    Portion portion = codec::decode<Portion>(*body).value_or(Portion{failed(Error::malformed)});
    if (portion.result.error == Error::compacted) snapshot.again = true;
    if (portion.result.error != Error::none || (records.empty() && portion.cursor.done))
      co_return Scanned{std::move(portion.result), std::move(portion.cursor)};
    records += portion.result.body.view();
    cursor = std::move(portion.cursor);
    snapshot.deadline = std::max(snapshot.deadline, reach_.deadline());
  }
  co_return Scanned{{Error::none, 0, Bytes::adopt(std::move(records))}, std::move(cursor)};
}

// A page asks one shard after the other until it is full. The rest only count.
Future<Result> Reads::in_order(RangeRequest request, std::vector<ShardId> shards, Snapshot& snapshot) {
  const Bytes asked = Bytes::adopt(request.SerializeAsString());
  std::vector<Scanned> parts;
  etcd::RangeCursor from;
  while (parts.size() < shards.size() && !request.count_only() && from.taken < request.limit()) {
    Scanned part = co_await scan(shards[parts.size()], asked, from, snapshot);
    if (part.result.error != Error::none) co_return std::move(part.result);
    from.taken = part.cursor.taken;
    parts.push_back(std::move(part));
  }
  std::vector<Future<Scanned>> scans;
  for (std::size_t i = parts.size(); i < shards.size(); ++i)
    scans.push_back(scan(shards[i], asked, from, snapshot));
  std::vector<Scanned> rest = co_await all_of(std::move(scans));
  for (Scanned& part : rest) parts.push_back(std::move(part));
  std::string body;
  std::int64_t count = 0;
  for (Scanned& part : parts) {
    if (part.result.error != Error::none) co_return std::move(part.result);
    body += std::exchange(part.result.body, {}).view();
    count += part.cursor.seen;
  }
  etcd::wire::append_int(body, 3,
                         !request.count_only() && request.limit() > 0 && count > request.limit() ? 1 : 0);
  etcd::wire::append_int(body, 4, count);
  co_return Result{Error::none, 0, Bytes::adopt(std::move(body))};
}

Future<Result> Reads::merged(RangeRequest request, std::vector<ShardId> shards, Snapshot& snapshot) {
  const Question question = AskRange{Bytes::adopt(for_merging(request).SerializeAsString())};
  std::vector<Future<Or<Bytes>>> asked;
  for (const ShardId shard : shards) asked.push_back(ask(shard, question, snapshot));
  const std::vector<Or<Bytes>> bodies = co_await all_of(std::move(asked));
  etcdserverpb::RangeResponse all;
  for (const Or<Bytes>& body : bodies) {
    Result result = result_in(body);
    if (result.error != Error::none) co_return result;
    etcdserverpb::RangeResponse part;
    if (!parse(result.body.view(), part)) co_return failed(Error::too_large);
    add_range(all, part);
  }
  finish_range(all, request);
  co_return Result{Error::none, 0, Bytes::adopt(all.SerializeAsString())};
}

Future<Result> Reads::txn(TxnRequest request) {
  if (const Error error = etcd::validate(request); error != Error::none) co_return failed(error);
  Snapshot snapshot{root_.revision(), reach_.deadline(), is_serializable(request)};
  for (;;) {
    if (!root_.sharded()) co_return reach_.host.model().read_txn(request);
    Result result = co_await txn_at(request, snapshot);
    if (!retries(snapshot)) co_return result;
  }
}

Future<Result> Reads::txn_at(const TxnRequest& request, Snapshot& snapshot) {
  Plan plan(request, root_);
  if (plan.pieces().size() == 1) {
    Question question = AskTxn{Bytes::adopt(request.SerializeAsString())};
    const Or<Bytes> body = co_await ask(plan.pieces().front().shard, std::move(question), snapshot);
    co_return result_in(body);
  }
  std::vector<const Plan::Piece*> comparing;
  std::vector<Future<Or<Bytes>>> asked;
  for (const Plan::Piece& piece : plan.pieces()) {
    if (piece.checks.empty()) continue;
    comparing.push_back(&piece);
    asked.push_back(ask(piece.shard, AskFindings{plan.part_of(piece).txn}, snapshot));
  }
  const std::vector<Or<Bytes>> bodies = co_await all_of(std::move(asked));
  for (std::size_t i = 0; i < bodies.size(); ++i) {
    if (!bodies[i]) co_return bodies[i].error();
    const Vote vote = codec::decode<Vote>(*bodies[i]).value_or(Vote{Error::malformed});
    if (vote.error != Error::none) co_return failed(vote.error);
    plan.learn(*comparing[i], vote.findings);
  }
  const Plan::Path path = plan.path(plan.succeeds(), {snapshot.at, root_.compacted()});
  if (path.error != Error::none) co_return failed(path.error);
  std::vector<RangeRequest> ranges;
  for (const std::size_t op : path.ops) ranges.push_back(for_merging(plan.op(op).request_range()));
  std::vector<Future<Result>> reading;
  for (const RangeRequest& each : ranges) reading.push_back(range_at(each, snapshot));
  const std::vector<Result> results = co_await all_of(std::move(reading));
  Plan::Responses responses;
  for (std::size_t i = 0; i < results.size(); ++i) {
    if (results[i].error != Error::none) co_return results[i];
    if (!parse(results[i].body.view(), *responses[path.ops[i]].emplace_back().mutable_response_range()))
      co_return failed(Error::too_large);
  }
  co_return plan.answer(path, std::move(responses), snapshot.at);
}

Future<Or<std::uint64_t>> Reads::hash_of(ShardId shard, Snapshot& snapshot) {
  std::uint64_t sum = 0;
  AskHash next;
  do {
    const Or<Bytes> body = co_await ask(shard, next, snapshot);
    if (!body) co_return std::unexpected(body.error());
    const Hashed hashed = codec::decode<Hashed>(*body).value_or(Hashed());
    sum += hashed.sum;
    next.from = hashed.next;
    snapshot.deadline = std::max(snapshot.deadline, reach_.deadline());
  } while (!next.from.empty());
  co_return sum;
}

Future<Result> Reads::hash(Revision revision) {
  if (revision > root_.revision()) co_return failed(Error::future_revision);
  Snapshot snapshot{root_.revision(), reach_.deadline()};
  for (;;) {
    if (!root_.sharded()) {
      etcdserverpb::HashKVRequest request;
      request.set_revision(revision);
      co_return reach_.host.model().hash_kv(request);
    }
    if (revision > 0 && revision < root_.compacted()) co_return failed(Error::compacted);
    const Revision now = snapshot.at;
    if (revision > 0) snapshot.at = revision;
    std::vector<Future<Or<std::uint64_t>>> asked;
    for (const ShardId shard : ids({})) asked.push_back(hash_of(shard, snapshot));
    const auto sums = co_await all_of(std::move(asked));
    if (retries(snapshot)) continue;
    std::uint64_t sum = 0;
    for (const auto& each : sums) {
      if (!each) co_return each.error();
      sum += *each;
    }
    std::string body;
    etcd::wire::append_int(body, 2, static_cast<std::uint32_t>(sum ^ (sum >> 32U)));
    etcd::wire::append_int(body, 3, root_.compacted() == 0 ? -1 : root_.compacted());
    etcd::wire::append_int(body, 4, snapshot.at);
    co_return Result{Error::none, now, Bytes::adopt(std::move(body))};
  }
}

Future<Or<std::vector<std::string>>> Reads::lease_keys(LeaseId lease) {
  Snapshot snapshot{root_.revision(), reach_.deadline()};
  const Question question = AskLeaseKeys{lease};
  for (;;) {
    if (!root_.sharded()) co_return read_lease_keys(root_.rows(), lease);
    std::vector<std::string> keys;
    const std::optional<Span> span = lease == 0 ? Span() : root_.span_of(lease);
    if (!span) co_return keys;
    std::vector<Future<Or<Bytes>>> asked;
    for (const ShardId shard : ids(*span)) asked.push_back(ask(shard, question, snapshot));
    const std::vector<Or<Bytes>> bodies = co_await all_of(std::move(asked));
    if (retries(snapshot)) continue;
    for (const Or<Bytes>& body : bodies) {
      if (!body) co_return std::unexpected(body.error());
      auto some = codec::decode<std::vector<std::string>>(*body).value_or(std::vector<std::string>());
      for (std::string& key : some) keys.push_back(std::move(key));
    }
    co_return keys;
  }
}

}  // namespace quorate::shard
