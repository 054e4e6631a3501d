#include "etcd/shard/sequencer.h"

#include <algorithm>
#include <utility>

#include "core/alternatives.h"
#include "core/codec.h"
#include "etcd/shard/history.h"

namespace quorate::shard {
namespace {

constexpr std::uint32_t most_revisions_a_turn = 1U << 16U;

std::string numbered(std::string_view name, std::uint64_t number) {
  std::string row(name);
  etcd::append_u64(row, number);
  return row;
}
std::string lease_row(LeaseId lease) { return numbered("lease/", static_cast<std::uint64_t>(lease)); }
std::string open_row(Revision revision) { return numbered("open/", static_cast<std::uint64_t>(revision)); }
std::string ending_row(ShardId id, Revision revision) {
  return numbered(numbered("end/", id), static_cast<std::uint64_t>(revision));
}

// Of a group that has its keys itself.
std::map<LeaseId, Span> spans_of_leases(const storage::Reader& rows) {
  std::map<LeaseId, Span> spans;
  const auto row = rows.cursor(etcd::table::attached);
  for (row->seek({}); row->valid(); row->next()) {
    const std::string key(row->key().substr(sizeof(LeaseId)));
    spans.try_emplace(etcd::lease_of(row->key()), Span{key}).first->second.end = key + '\0';
  }
  return spans;
}

}  // namespace

void Sequencer::open(const storage::Reader& rows, etcd::State& state) {
  rows_ = &rows;
  state_ = &state;
  head_ = {};
  shards_.clear();
  by_begin_.clear();
  open_.clear();
  endings_.clear();
  etcd::for_each_extension_row(rows, "head", [this](std::string_view, const Bytes& value) {
    head_ = codec::decode<Head>(value).value_or(Head());
  });
  own_.open(rows, state);
  if (untouched()) return;
  etcd::for_each_extension_row(rows, "shard/", [this](std::string_view, const Bytes& value) {
    const Shard shard = codec::decode<Shard>(value).value_or(Shard());
    if (!shard.replaced) by_begin_[shard.span.begin] = shard.id;
    shards_[shard.id] = shard;
  });
  etcd::for_each_extension_row(rows, "open/", [this](std::string_view, const Bytes& value) {
    if (const auto open = codec::decode<Open>(value)) open_[open->revision] = *open;
  });
  etcd::for_each_extension_row(rows, "end/", [this](std::string_view name, const Bytes& value) {
    if (const auto work = codec::decode<Work>(value))
      endings_[etcd::read_u64(name.substr(4))][work->turn.first] = *work;
  });
  committed();
}

Bytes Sequencer::execute(const Bytes& command, storage::Transaction& txn) {
  txn_ = &txn;
  RootReply reply;
  if (const auto parsed = codec::decode<RootCommand>(command))
    with_alternative(*parsed, [&](const auto& each) { on(each, reply); });
  return codec::encode(reply);
}

void Sequencer::set(std::string_view name, const Bytes& value) {
  etcd::set_extension_row(*state_, *txn_, name, value);
}
void Sequencer::store(const Shard& shard) { set(numbered("shard/", shard.id), codec::encode(shard)); }
void Sequencer::store(const Open& open) { set(open_row(open.revision), codec::encode(open)); }

// ---- The map.

const Shard* Sequencer::find(ShardId id) const {
  const auto at = shards_.find(id);
  return at == shards_.end() ? nullptr : &at->second;
}

bool Sequencer::knows(ShardId id) const {
  return find(id) != nullptr ||
         (head_.reshape && std::ranges::count(head_.reshape->targets, id, &Shard::id) != 0);
}

const Shard& Sequencer::shard_of(std::string_view key) const {
  return shards_.at(std::prev(by_begin_.upper_bound(key))->second);
}

std::vector<const Shard*> Sequencer::shards(const Span& span) const {
  std::vector<const Shard*> found;
  if (by_begin_.empty()) return found;
  auto at = std::prev(by_begin_.upper_bound(span.begin));
  for (; at != by_begin_.end() && (span.end.empty() || at->first < span.end); ++at)
    found.push_back(&shards_.at(at->second));
  return found;
}

Revision Sequencer::floor(ShardId id) const {
  if (head_.reshape && std::ranges::count(head_.reshape->sources, id) != 0) return head_.reshape->floor;
  return serves(id) ? kept() : 0;
}

// ---- Turns.

Turn Sequencer::give(ShardId id, Revision first, Revision last) {
  Shard& shard = shards_.at(id);
  Turn turn{std::exchange(shard.last, last), first, last, compacted()};
  store(shard);
  state_->revision = last;
  return turn;
}

void Sequencer::on(const Take& take, RootReply& reply) {
  const auto fits = [this](const Want& want) {
    return serves(want.shard) && want.count != 0 && want.count <= most_revisions_a_turn;
  };
  reply.turns.resize(take.wants.size());
  if (going_home() && head_.reshape->switched != 0) return;
  Open open{.revision = revision() + 1, .secret = take.secret};
  if (take.together) {
    std::vector<ShardId> ids;
    for (const Want& want : take.wants) ids.push_back(want.shard);
    std::ranges::sort(ids);
    if (ids.empty() || std::ranges::adjacent_find(ids) != ids.end() ||
        !std::ranges::all_of(take.wants, fits) || open_.size() >= most_open_transactions)
      return;
  }
  for (std::size_t i = 0; i < take.wants.size(); ++i) {
    const Want& want = take.wants[i];
    if (!fits(want)) continue;
    Turn turn = take.together ? give(want.shard, open.revision, open.revision)
                              : give(want.shard, revision() + 1, revision() + want.count);
    for (const Tie& each : want.ties) {
      if (tie(each) && std::ranges::count(turn.leases, each.lease) == 0) turn.leases.push_back(each.lease);
    }
    if (take.together) open.shares.push_back({want.shard, turn});
    reply.turns[i] = std::move(turn);
  }
  if (!take.together) return;
  store(open);
  reply.open = open_[open.revision] = open;
}

// ---- Leases. A put gets its turn before the end of its lease, or is told that there is none.

std::optional<Span> Sequencer::span_of(LeaseId lease) const {
  std::string row;
  if (!rows_->get(etcd::table::meta, std::string(etcd::extension_prefix) + lease_row(lease), row)) return {};
  return codec::decode<Span>(Bytes::adopt(std::move(row))).value_or(Span());
}

bool Sequencer::tie(const Tie& tie) {
  if (std::string row; !txn_->get(etcd::table::leases, etcd::lease_key(tie.lease), row)) return false;
  Span span = Span::of(tie.key, {});
  if (const auto known = span_of(tie.lease)) {
    if (known->contains(tie.key)) return true;
    span = tie.key < known->begin ? Span{tie.key, known->end} : Span{known->begin, span.end};
  }
  set(lease_row(tie.lease), codec::encode(span));
  return true;
}

void Sequencer::end_lease(LeaseId lease, storage::Transaction& txn) {
  txn_ = &txn;
  const auto span = span_of(lease);
  if (!span) return;
  set(lease_row(lease), {});
  const Revision at = revision() + 1;
  const auto touched = shards(*span);
  for (std::size_t i = 0; i < touched.size(); ++i) {
    const ShardId id = touched[i]->id;
    const Work& work = endings_[id][at] = {give(id, at, at), EndLease{lease, first_sub(i, touched.size())}};
    set(ending_row(id, at), codec::encode(work));
  }
}

void Sequencer::on(const Delivered& delivered, RootReply&) { drop_endings(delivered.shard, delivered.upto); }

void Sequencer::drop_endings(ShardId id, Revision upto) {
  const auto of = endings_.find(id);
  if (of == endings_.end()) return;
  Endings& endings = of->second;
  for (; !endings.empty() && endings.begin()->first <= upto; endings.erase(endings.begin()))
    set(ending_row(id, endings.begin()->first), {});
  if (endings.empty()) endings_.erase(of);
}

// ---- Transactions. Each reply shows the transaction as it is then.

void Sequencer::drop_transaction(Revision revision) {
  if (open_.erase(revision) != 0) set(open_row(revision), {});
}

void Sequencer::on(const Hold& hold, RootReply& reply) {
  if (!sharded()) reply.open = own_.enter(hold, *txn_);
  if (reply.open) store(open_[reply.open->revision] = *reply.open);
}

void Sequencer::on(const Decide& decide, RootReply& reply) {
  const auto at = open_.find(decide.revision);
  if (at == open_.end()) return;
  Open& open = at->second;
  if (!open.decision && !open.pledge && decide.decision.taken.size() == open.shares.size()) {
    open.decision = decide.decision;
    open.followers = decide.followers;
    store(open);
  }
  reply.open = open;
}

void Sequencer::on(const Bind& bind, RootReply& reply) {
  const auto at = open_.find(bind.revision);
  if (at == open_.end()) return;
  Open& open = at->second;
  const auto fits = [&](const std::optional<Decision>& decision) {
    return !decision || decision->taken.size() == open.shares.size();
  };
  if (!open.decision && !open.pledge && fits(bind.pledge.on_success) && fits(bind.pledge.on_failure)) {
    open.pledge = bind.pledge;
    store(open);
  }
  reply.open = open;
}

// A part that follows another leads none, so no two wait for each other.
void Sequencer::on(const Resolve& resolve, RootReply& reply) {
  const auto at = open_.find(resolve.revision);
  if (at == open_.end()) return;
  const Open& open = at->second;
  if (resolve.secret && (open.secret.empty() || open.secret != *resolve.secret || open.pledge)) return;
  reply.open = open;
  if (!open.decision && !open.pledge) drop_transaction(resolve.revision);
}

void Sequencer::on(const Follow& follow, RootReply& reply) {
  const auto at = open_.find(follow.revision);
  if (at == open_.end() || !at->second.pledge || at->second.secret != follow.secret) return;
  Open& open = at->second;
  if (!open.decision && follow.committed)
    open.decision = follow.succeeded ? open.pledge->on_success : open.pledge->on_failure;
  reply.open = open;
  if (open.decision) return store(open);
  reply.open->pledge.reset();
  drop_transaction(follow.revision);
}

void Sequencer::on(const Forget& forget, RootReply&) {
  const auto at = open_.find(forget.revision);
  if (at != open_.end() && at->second.decision) drop_transaction(forget.revision);
}

// ---- Reshapes, one at a time.

void Sequencer::on(const BeginReshape& begin, RootReply& reply) {
  if (head_.reshape || begin.sources.empty() == sharded()) return;
  if (by_begin_.size() + begin.cuts.size() + 1 > most_shards + begin.sources.size()) return;
  if (begin.home && (!sharded() || begin.sources.size() != count() || !begin.cuts.empty() || head_.purging ||
                     !head_.readers.empty()))
    return;
  Shard whole;
  for (std::size_t i = 0; i < begin.sources.size(); ++i) {
    if (!serves(begin.sources[i])) return;
    const Shard& source = *find(begin.sources[i]);
    if (i == 0) whole = source;
    if (i != 0 && (whole.span.end.empty() || whole.span.end != source.span.begin)) return;
    whole.span.end = source.span.end;
  }
  Reshape reshape{.sources = begin.sources, .floor = kept(), .home = begin.home};
  reshape.targets.push_back({.id = head_.next, .span = whole.span, .by_hand = whole.by_hand});
  for (const std::string& cut : begin.cuts) {
    Shard& rest = reshape.targets.back();
    if (cut == rest.span.begin || !rest.span.contains(cut)) return;
    Shard next{.id = rest.id + 1, .span = {cut, std::exchange(rest.span.end, cut)}, .by_hand = begin.by_hand};
    reshape.targets.push_back(std::move(next));
  }
  reply.number = reshape.number();
  if (!sharded()) head_.needs_a_shard = begin.cuts.empty();
  head_.next += reshape.targets.size();
  head_.reshape = std::move(reshape);
  set("head", codec::encode(head_));
}

void Sequencer::on(const StepReshape& step, RootReply&) {
  using Step = StepReshape::Step;
  if (!head_.reshape || head_.reshape->number() != step.number) return;
  Reshape& reshape = *head_.reshape;
  const bool stays_away = reshape.home && step.step == Step::cancel;  // no shard was replaced
  if (!stays_away && (reshape.switched != 0) != (step.step == Step::finish)) return;
  if (reshape.home && step.step == Step::finish && !is_all_at_home(reshape)) return;
  if (step.step == Step::switch_over) {
    if (own_.held()) return;  // the reshaper comes again
    switch_over(reshape);
  } else {
    if (stays_away) head_.purging = true;
    if (step.step == Step::finish) finish(reshape);
    // Compactions have removed nothing meanwhile.
    if (!sharded() && compacted() > reshape.floor)
      etcd::begin_compaction(*state_, std::exchange(state_->compacted, reshape.floor));
    head_.reshape.reset();
  }
  set("head", codec::encode(head_));
}

// A target's first turn comes after this revision, which it closes only when it has all of its sources.
void Sequencer::switch_over(Reshape& reshape) {
  reshape.switched = revision();
  if (reshape.home) return;
  ++head_.switches;
  for (const ShardId id : reshape.sources) {
    Shard& source = shards_.at(id);
    source.replaced = true;
    by_begin_.erase(source.span.begin);
    store(source);
  }
  for (Shard target : reshape.targets) {
    target.last = revision();
    by_begin_[target.span.begin] = target.id;
    store(shards_[target.id] = target);
  }
  if (sharded()) return;
  head_.since = revision();
  for (const auto& [lease, span] : spans_of_leases(*txn_)) set(lease_row(lease), codec::encode(span));
}

void Sequencer::finish(const Reshape& reshape) {
  for (const ShardId id : reshape.sources) {
    drop_endings(id, revision());
    shards_.erase(id);
    set(numbered("shard/", id), {});
  }
  if (reshape.sources.empty()) head_.purging = true;
  if (!reshape.home) return;
  by_begin_.clear();
  head_.since = 0;
  ++head_.switches;
  std::vector<std::string> spans;
  etcd::for_each_extension_row(*txn_, "lease/",
                               [&](std::string_view name, const Bytes&) { spans.emplace_back(name); });
  for (const std::string& name : spans) set(name, {});
}

// The end of a lease gives turns also after the switch.
bool Sequencer::is_all_at_home(const Reshape& reshape) const {
  return open_.empty() && std::ranges::all_of(reshape.sources, [&](ShardId id) {
           return find(id)->last < reshape.copied.revision;
         });
}

void Sequencer::on(const BringHome& bring, RootReply&) {
  if (!going_home() || head_.reshape->number() != bring.number || head_.reshape->copied != bring.from) return;
  const Revision now = revision();
  adopt_events(bring.events, head_.reshape->adopted, *state_, *txn_);
  state_->revision = now;
  head_.reshape->copied = bring.to;
  set("head", codec::encode(head_));
}

// ---- Snapshots.

void Sequencer::on(const KeepHistory& keep, RootReply& reply) {
  if (keep.reader == 0) {
    if (!sharded() || going_home() || head_.purging || state_->bytes != 0 ||
        head_.readers.size() >= most_snapshots)
      return;
    head_.kept = kept();
    reply.number = ++head_.last_reader;
    head_.readers[reply.number] = 0;
  } else if (!head_.readers.contains(keep.reader)) {
    return;
  } else if (keep.done) {
    head_.readers.erase(keep.reader);
  } else {
    ++head_.readers[keep.reader];
  }
  set("head", codec::encode(head_));
}

void Sequencer::on(const Purge&, RootReply&) {
  if (!head_.purging || !purge_some(*state_, *txn_)) return;
  head_.purging = false;
  set("head", codec::encode(head_));
}

}  // namespace quorate::shard
