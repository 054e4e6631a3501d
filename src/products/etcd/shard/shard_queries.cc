// What a shard answers. Any replica may: one that has closed what a query needs has all that it reads.
#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/model/wire.h"
#include "etcd/model/write.h"
#include "etcd/shard/history.h"
#include "etcd/shard/shard_model.h"

namespace quorate::shard {
namespace {

constexpr std::size_t portion_bytes = 2U << 20U;
constexpr std::size_t hashed_units = 4096;

Portion read_portion(const AskPortion& ask, const etcd::View& view) {
  Portion portion{{Error::malformed, view.revision, {}}, ask.cursor};
  etcdserverpb::RangeRequest range;
  if (!parse(ask.range.view(), range)) return portion;
  std::string body;
  portion.cursor.revision = view.revision;
  portion.result.error = etcd::read_range_part(range, view, portion.cursor, portion_bytes, body);
  if (portion.cursor.done) {  // `more` and `count` are of the whole range
    std::string end;
    etcd::wire::append_int(end, 3, !range.count_only() && portion.cursor.taken < portion.cursor.seen ? 1 : 0);
    etcd::wire::append_int(end, 4, portion.cursor.seen);
    body.resize(body.size() - end.size());
  }
  portion.result.body = Bytes::adopt(std::move(body));
  return portion;
}

Result read_whole(const Question& question, const etcd::View& view) {
  std::string body;
  Error error = Error::malformed;
  if (const auto* ask = std::get_if<AskRange>(&question)) {
    etcdserverpb::RangeRequest range;
    if (parse(ask->range.view(), range) && etcd::validate(range) == Error::none)
      error = etcd::read_range(range, view, body);
  } else {
    etcdserverpb::TxnRequest txn;
    if (parse(std::get<AskTxn>(question).txn.view(), txn) && etcd::validate(txn) == Error::none &&
        !etcd::has_writes(txn))
      error = etcd::read(txn, view, body);
  }
  return {error, view.revision, error == Error::none ? Bytes::adopt(std::move(body)) : Bytes()};
}

Vote read_findings(const AskFindings& ask, const etcd::View& view) {
  Vote vote{Error::malformed};
  etcdserverpb::TxnRequest txn;
  if (!parse(ask.txn.view(), txn)) return vote;
  models::Pace unlimited;
  models::Steps<Error> steps(find_out(txn, view, unlimited, vote.findings));
  steps.go_on();
  vote.error = steps.result();
  return vote;
}

// A sum, so that it does not depend on where shards end.
Hashed read_hash(const AskHash& ask, const etcd::View& view) {
  models::SetHash hash;
  models::Pace pace(hashed_units);
  std::string element;
  for (etcd::Scan scan(view.reader, {ask.from, {}, etcd::KeyRange::Kind::unbounded}, view.now());
       scan.valid(); scan.next()) {
    if (pace.spent()) return {hash.low, std::string(scan.key())};
    pace.spend(models::Pace::of_a_row(scan.tail().size()));
    element.clear();
    etcd::append_payload(element, false, scan.key(), scan.tail());
    hash.add(element);
  }
  return {hash.low, {}};
}

}  // namespace

Bytes ShardModel::query(const Bytes& request) {
  if (work_) return codec::encode(Reply{Status::waiting, before_});
  Reply reply{Status::malformed, standing()};
  if (const auto parsed = codec::decode<Query>(request)) reply.status = answer(*parsed, reply.body);
  return codec::encode(reply);
}

Status ShardModel::outcome_of(const AskOutcome& ask, Bytes& body) const {
  if (ask.vote && held_ && held_->turn.first == ask.first) {
    body = held_->vote;
    return Status::done;
  }
  if (closed() < ask.first) return Status::waiting;
  if (ask.vote) return Status::voided;
  const auto known = outcomes_.find(ask.first);
  if (known == outcomes_.end()) return ask.first > forgotten_ ? Status::voided : Status::forgotten;
  body = known->second;
  return Status::done;
}

Status ShardModel::answer(const Query& query, Bytes& body) const {
  const Question& question = query.question;
  const Revision compacted = std::max(query.compacted, state_.compacted);
  const bool complete = closed() >= query.need;
  if (const auto* ask = std::get_if<AskOutcome>(&question)) return outcome_of(*ask, body);
  if (const auto* ask = std::get_if<AskHistory>(&question)) {
    if (!complete && closed() < std::max<Revision>(ask->from.revision, 1)) return Status::waiting;
    if (ask->swept != 0 && (state_.compacted < ask->swept || state_.sweep_to != 0)) return Status::waiting;
    if (!ask->for_copy && ask->from.revision < state_.compacted) return Status::compacted;
    body = codec::encode(read_page(*engine_, *ask, complete ? query.at : closed(), compacted));
    return Status::done;
  }
  if (!complete) return Status::waiting;
  if (std::holds_alternative<AskStanding>(question)) return Status::done;
  if (const auto* ask = std::get_if<AskLeaseKeys>(&question)) {
    body = codec::encode(read_lease_keys(*engine_, ask->lease));
    return Status::done;
  }
  if (const auto* ask = std::get_if<AskCuts>(&question)) {
    body = codec::encode(choose_cuts(*engine_, state_.revision, *ask));
    return Status::done;
  }
  if (query.at <= 0) return Status::malformed;
  // A new shard lacks what its sources had compacted, and has not compacted that itself.
  if (query.at < compacted) return Status::compacted;
  etcd::Effort effort(most_rows_read, most_answer_bytes);
  const etcd::View view{*engine_, query.at, compacted, &effort, state_.revision <= query.at, census_.get()};
  if (const auto* portion = std::get_if<AskPortion>(&question)) {
    body = codec::encode(read_portion(*portion, view));
  } else if (const auto* findings = std::get_if<AskFindings>(&question)) {
    body = codec::encode(read_findings(*findings, view));
  } else if (const auto* hash = std::get_if<AskHash>(&question)) {
    body = codec::encode(read_hash(*hash, view));
  } else {
    body = codec::encode(read_whole(question, view));
  }
  return Status::done;
}

}  // namespace quorate::shard
