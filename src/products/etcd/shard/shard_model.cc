#include "etcd/shard/shard_model.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/model/audit.h"
#include "etcd/model/extension.h"
#include "etcd/model/write.h"
#include "etcd/shard/history.h"
#include "etcd/shard/party.h"

namespace quorate::shard {
namespace {

using models::Pace;
using models::Pause;

constexpr std::size_t most_parked_bytes = 64U << 20U;
constexpr std::size_t most_outcomes = 2048;
constexpr std::size_t least_outcomes = 4;
constexpr std::size_t most_outcome_bytes = 4U << 20U;
// More than writers add, so that a compaction ends however much is written.
constexpr std::size_t swept_for_a_write = 8;
constexpr std::size_t swept_at_a_tick = 8192;

std::string parked_row(Revision first) {
  std::string name = "parked/";
  etcd::append_u64(name, static_cast<std::uint64_t>(first));
  return name;
}

etcd::Leases leases_of(const Turn& turn) {
  etcd::Leases leases;
  for (const LeaseId lease : turn.leases) leases.assume(lease);
  return leases;
}

}  // namespace

void ShardModel::open(storage::Engine& engine) {
  work_.reset();
  engine_ = &engine;
  state_ = etcd::load_state(engine);
  progress_ = {};
  held_.reset();
  parked_.clear();
  parked_bytes_ = 0;
  etcd::for_each_extension_row(engine, "", [this](std::string_view name, const Bytes& value) {
    if (name == "progress") progress_ = codec::decode<Progress>(value).value_or(Progress());
    if (name == "held") held_ = codec::decode<Held>(value).value_or(Held());
    if (!name.starts_with("parked/")) return;
    const auto work = codec::decode<Work>(value);
    if (work) parked_[work->turn.first] = {*work, value.size()};
    if (work) parked_bytes_ += value.size();
  });
  census_ = std::make_unique<storage::Census>(state_.revision);
  outcomes_.clear();
  outcome_bytes_ = 0;
  forgotten_ = closed();
}

Bytes ShardModel::apply(const Bytes& command, storage::Transaction& txn) {
  Pace unlimited;
  auto result = begin(command, txn, unlimited);
  while (!result) result = go_on();
  return *result;
}

std::optional<Bytes> ShardModel::begin(const Bytes& command, storage::Transaction& txn, Pace& pace) {
  pace.spend(Pace::of_a_command);
  auto parsed = codec::decode<ShardCommand>(command);
  if (!parsed) return codec::encode(Reply{Status::malformed});
  txn_ = &txn;
  pace_ = &pace;
  subject_ = 0;
  answer_.reset();
  before_ = standing();
  work_.emplace(execute(*std::move(parsed)));
  return go_on();
}

std::optional<Bytes> ShardModel::go_on() {
  if (!work_->go_on()) return std::nullopt;
  const Status status = work_->result();
  work_.reset();
  etcd::set_extension_row(state_, *txn_, "progress", codec::encode(progress_));
  return codec::encode(Reply{status, standing(), std::exchange(answer_, std::nullopt).value_or(Bytes())});
}

std::optional<Bytes> ShardModel::periodic(const models::ClockReading&) {
  if (state_.sweep_to == 0) return std::nullopt;
  return codec::encode(ShardCommand(SweepOn()));
}

std::optional<Bytes> ShardModel::diverged(NodeId member) {
  if (progress_.divergences != 0 && progress_.diverged == member) return std::nullopt;
  return codec::encode(ShardCommand(Diverge{member}));
}

Bytes ShardModel::digest() const {
  models::SetHash hash;
  hash.add(codec::encode(state_).view());
  return codec::encode(hash);
}

std::unique_ptr<storage::Inspection> ShardModel::inspection() const { return etcd::begin_inspection(); }

Standing ShardModel::standing() const {
  return {closed(),           held_ ? held_->turn.first : 0,
          state_.compacted,   state_.sweep_to != 0,
          state_.keys,        state_.bytes,
          progress_.writes,   progress_.copied,
          progress_.diverged, progress_.divergences};
}

// ---- Commands. Each may be repeated.

models::Stepwise<Status> ShardModel::execute(ShardCommand command) {
  Status status = Status::done;
  if (const auto* given = std::get_if<Deliver>(&command)) status = co_await deliver(*given);
  if (const auto* given = std::get_if<Conclude>(&command)) status = co_await conclude(*given);
  if (const auto* given = std::get_if<Adopt>(&command)) {
    adopt(*given);
    co_await take_turns();
  }
  if (std::holds_alternative<SweepOn>(command)) co_await sweep(swept_at_a_tick);
  if (const auto* given = std::get_if<Diverge>(&command)) {
    progress_.diverged = given->member;
    progress_.divergences = given->alarmed ? 0 : progress_.divergences + 1;
  }
  co_return status;
}

models::Stepwise<Status> ShardModel::deliver(const Deliver& deliver) {
  for (const Work& work : deliver.works) {
    const Turn& turn = work.turn;
    if (turn.after >= turn.first || turn.first > turn.last) co_return Status::malformed;
  }
  for (const Work& work : deliver.works) {
    if (!is_over(work.turn.first) && !parked_.contains(work.turn.first)) park(work, false);
    subject_ = work.turn.first;
  }
  progress_.forced = std::max(progress_.forced, deliver.force);
  const std::uint64_t writes = progress_.writes;
  co_await take_turns();
  // Most turns are taken at once, and are never stored.
  for (const Work& work : deliver.works) {
    const auto waits = parked_.find(work.turn.first);
    if (waits == parked_.end() || waits->second.stored != 0) continue;
    const bool fits = parked_bytes_ < most_parked_bytes || std::holds_alternative<EndLease>(work.job);
    const Work kept = fits ? work : Work{work.turn, Pass()};
    park(kept, true);
  }
  // A transaction that holds the shard has been told what it may read.
  const Revision to = std::min({deliver.sweep, closed(), held_ ? held_->turn.compacted : closed()});
  if (to > state_.compacted) etcd::begin_compaction(state_, to);
  co_await sweep(swept_for_a_write * (progress_.writes - writes));
  if (answer_ || subject_ == 0) co_return Status::done;
  co_return is_over(subject_) ? Status::passed : Status::waiting;
}

void ShardModel::park(const Work& work, bool stored) {
  const Bytes row = stored ? codec::encode(work) : Bytes();
  Parked& parked = parked_[work.turn.first];
  parked_bytes_ = parked_bytes_ - parked.stored + row.size();
  parked = {work, row.size()};
  if (stored) etcd::set_extension_row(state_, *txn_, parked_row(work.turn.first), row);
}

models::Stepwise<Status> ShardModel::conclude(const Conclude& conclude) {
  subject_ = conclude.turn.first;
  if (!held_ || held_->turn.first != subject_) {
    if (is_over(subject_)) co_return Status::passed;
    if (conclude.turn.after >= subject_ || conclude.turn.last != subject_) co_return Status::malformed;
    // This shard has not voted, so the decision is to abort.
    const Work nothing{conclude.turn, Pass()};
    park(nothing, true);
    co_await take_turns();
    co_return Status::voided;
  }
  Party party = Party::participant(commit_, held_->records);
  party.hear_coordinator(conclude.message);
  if (!party.outcome()) co_return Status::malformed;
  const Turn turn = held_->turn;
  if (party.outcome()->committed) {
    const Part part = codec::decode<Part>(party.outcome()->log).value_or(Part());
    co_await commit(turn, part, conclude.taken);
  }
  state_.revision = turn.last;
  held_.reset();
  etcd::set_extension_row(state_, *txn_, "held", {});
  co_await take_turns();
  co_return answer_ ? Status::done : Status::voided;
}

void ShardModel::adopt(const Adopt& adopt) {
  if (progress_.serves || adopt.from != progress_.copied) return;
  adopt_events(adopt.events, progress_.adopted, state_, *txn_);
  pace_->spend(Pace::of_a_command * adopt.events.size());
  progress_.copied = adopt.to;
  if (adopt.seal <= 0) return;
  progress_.serves = true;
  state_.revision = std::max(state_.revision, adopt.seal);
  census_ = std::make_unique<storage::Census>(state_.revision);
}

// ---- Turns.

models::Stepwise<bool> ShardModel::take_turns() {
  while (progress_.serves && !held_ && !parked_.empty()) {
    const Turn& next = parked_.begin()->second.work.turn;
    if (next.after > std::max(state_.revision, progress_.forced)) break;
    const Parked parked = std::move(parked_.extract(parked_.begin()).mapped());
    const Turn& turn = parked.work.turn;
    parked_bytes_ -= parked.stored;
    if (parked.stored != 0) etcd::set_extension_row(state_, *txn_, parked_row(turn.first), {});
    if (turn.first <= state_.revision) continue;
    state_.revision = turn.first - 1;
    if (const auto* job = std::get_if<Requests>(&parked.work.job)) co_await run(turn, *job);
    if (const auto* job = std::get_if<Prepare>(&parked.work.job)) co_await prepare(turn, *job);
    if (const auto* job = std::get_if<EndLease>(&parked.work.job)) {
      etcd::Writer writer(state_, *txn_, nullptr, scratch_, census_.get());
      writer.skip_to(job->sub);
      etcd::LeaseEnd end(job->lease, writer);
      while (!end.go_on(*pace_)) co_await Pause(*pace_);
    }
    if (!held_) state_.revision = turn.last;
  }
  if (progress_.serves && !held_) state_.revision = std::max(state_.revision, progress_.forced);
  co_return true;
}

etcd::View ShardModel::view_of(const Turn& turn, etcd::Effort& effort) const {
  return {*txn_, state_.revision, std::max(turn.compacted, state_.compacted), &effort, true, census_.get()};
}

models::Stepwise<bool> ShardModel::run(const Turn& turn, const Requests& requests) {
  std::vector<Result> results;
  std::size_t room = most_answer_bytes;
  for (const Bytes& command : requests.commands) {
    const Revision revision = turn.first + static_cast<Revision>(results.size());
    if (revision > turn.last) break;
    state_.revision = revision - 1;
    Result result = co_await run(turn, command, room);
    if (result.body.size() > room) result = {Error::too_large, result.revision, Bytes::literal("!")};
    room -= std::min(room, result.body.size());
    results.push_back(std::move(result));
    co_await Pause(*pace_);
  }
  progress_.writes += results.size();
  remember(turn.first, codec::encode(results));
  co_return true;
}

// As with etcd's model, a result that is too_large has a body if the command was carried out.
models::Stepwise<Result> ShardModel::run(const Turn& turn, const Bytes& command, std::size_t most_bytes) {
  pace_->spend(Pace::of_a_command);
  const auto op = command.empty() ? etcd::Op() : static_cast<etcd::Op>(command.view().front());
  const std::string_view request = command.view().substr(command.empty() ? 0 : 1);
  const etcd::Leases leases = leases_of(turn);
  etcd::Writer writer(state_, *txn_, nullptr, scratch_, census_.get());
  etcd::Effort effort(most_rows_read, most_bytes);
  std::string body;
  Error error = Error::malformed;
  if (op == etcd::Op::put) {
    if (const auto put = etcd::Put::parse(request); put && etcd::validate(*put) == Error::none)
      error = etcd::execute(*put, leases, writer, body);
  } else if (op == etcd::Op::delete_range) {
    etcdserverpb::DeleteRangeRequest range;
    if (parse(request, range)) {
      etcd::RangeDeletion deletion(range, writer, effort, body);
      while (!deletion.go_on(*pace_)) co_await Pause(*pace_);
      error = deletion.error();
    }
  } else if (op == etcd::Op::txn) {
    etcdserverpb::TxnRequest txn;
    const etcd::View view = view_of(turn, effort);
    if (parse(request, txn) && etcd::validate(txn) == Error::none)
      error = co_await etcd::execute(txn, view, leases, &writer, *pace_, body);
  }
  if (error != Error::none) body = error == Error::too_large && writer.changed() ? "!" : "";
  writer.finish();
  co_return Result{error, state_.revision, Bytes::adopt(std::move(body))};
}

// ---- Transactions over several shards.

models::Stepwise<Error> find_out(const etcdserverpb::TxnRequest& part, const etcd::View& view, Pace& pace,
                                 std::string& findings) {
  const etcd::Leases none;
  for (const auto& compare : part.compare()) {
    etcdserverpb::TxnRequest one;
    *one.add_compare() = compare;
    std::string succeeded;
    const Error error = co_await etcd::execute(one, view, none, nullptr, pace, succeeded);
    if (error != Error::none) co_return error;
    const bool any =
        etcd::Scan(view.reader, etcd::KeyRange::of(compare.key(), compare.range_end()), view.now()).valid();
    findings.push_back(
        static_cast<char>((succeeded.empty() ? 0 : finding::holds) | (any ? finding::has_keys : 0)));
  }
  co_return Error::none;
}

models::Stepwise<bool> ShardModel::prepare(const Turn& turn, const Prepare& prepare) {
  Party party = Party::participant(commit_);
  party.hear_coordinator(prepare.message);
  if (!party.asked()) co_return false;
  const auto part = codec::decode<Part>(party.asked()->work);
  etcdserverpb::TxnRequest txn;
  Vote vote{Error::malformed};
  if (part && parse(part->txn.view(), txn) && std::cmp_equal(part->subs.size(), txn.success_size())) {
    etcd::Effort effort(most_rows_read, most_answer_bytes);
    const etcd::View view = view_of(turn, effort);
    vote.error = co_await find_out(txn, view, *pace_, vote.findings);
  }
  // The vote is yes even so. The coordinator aborts for the error, and tells it to its client.
  party.vote(true);
  vote.message = party.message_to_coordinator();
  held_ = {turn, party.records(), codec::encode(vote)};
  etcd::set_extension_row(state_, *txn_, "held", codec::encode(*held_));
  if (turn.first == subject_) answer_ = held_->vote;
  co_return true;
}

// Gives a TxnResponse with one response for each operation that is taken.
models::Stepwise<bool> ShardModel::commit(const Turn& turn, const Part& part, const std::string& taken) {
  etcdserverpb::TxnRequest txn;
  if (!parse(part.txn.view(), txn)) co_return false;
  const etcd::Leases leases = leases_of(turn);
  etcd::Writer writer(state_, *txn_, nullptr, scratch_, census_.get());
  Result result;
  std::string body;
  const std::size_t count =
      std::min({taken.size(), part.subs.size(), static_cast<std::size_t>(txn.success_size())});
  for (std::size_t i = 0; i < count; ++i) {
    if (taken[i] == 0) continue;
    etcdserverpb::TxnRequest one;
    one.add_success()->Swap(txn.mutable_success(static_cast<int>(i)));
    if (etcd::validate(one) != Error::none) continue;
    // Each has an effort of its own: no operation may be left out for what the others have spent.
    etcd::Effort effort(most_rows_read, most_answer_bytes - std::min(most_answer_bytes, body.size()));
    const etcd::View view = view_of(turn, effort);
    writer.skip_to(part.subs[i]);
    const Error error = co_await etcd::execute(one, view, leases, &writer, *pace_, body);
    if (error != Error::none) result.error = error;
  }
  ++progress_.writes;
  if (body.size() > most_answer_bytes) result.error = Error::too_large;
  result.body = result.error == Error::none ? Bytes::adopt(std::move(body)) : Bytes::literal("!");
  remember(turn.first, codec::encode(result));
  co_return true;
}

models::Stepwise<bool> ShardModel::sweep(std::size_t events) {
  if (events == 0 || state_.sweep_to == 0) co_return true;
  etcd::Sweep sweep(state_, *txn_, events, most_answer_bytes);
  while (!sweep.go_on(*pace_)) co_await Pause(*pace_);
  co_return true;
}

void ShardModel::remember(Revision first, Bytes outcome) {
  if (first == subject_) answer_ = outcome;
  outcome_bytes_ += outcome.size();
  outcomes_[first] = std::move(outcome);
  while (outcomes_.size() > most_outcomes ||
         (outcome_bytes_ > most_outcome_bytes && outcomes_.size() > least_outcomes)) {
    forgotten_ = outcomes_.begin()->first;
    outcome_bytes_ -= outcomes_.begin()->second.size();
    outcomes_.erase(outcomes_.begin());
  }
}

}  // namespace quorate::shard
