#include "etcd/shard/watches.h"

#include <algorithm>
#include <utility>

namespace quorate::shard {
namespace {

constexpr std::size_t queue_overhead = 96;  // of one event

etcd::RangeEnd end_of(const Span& span) { return {span.end.empty(), span.end}; }

bool wants(const etcd::WatchSpec& spec, const Event& event) {
  return event.deleted ? !spec.no_delete : !spec.no_put;
}

Bytes encoded(const Event& event, bool with_previous) {
  const etcd::EventView view{0, {}, event.deleted, event.key, event.tail, event.tail};
  return Bytes::adopt(etcd::encode_event(view, with_previous ? event.prev : std::nullopt));
}

}  // namespace

Watches::Watcher* Watches::find(etcd::WatchId id) {
  const auto at = watchers_.find(id);
  return at == watchers_.end() ? nullptr : &at->second;
}

etcd::WatchId Watches::add(etcd::WatchSpec spec, std::move_only_function<void()> ready) {
  return add(last_id_ + 1, std::move(spec), std::move(ready)).id;
}

Watches::Watcher& Watches::add(etcd::WatchId id, etcd::WatchSpec spec,
                               std::move_only_function<void()> ready) {
  if (spec.key.empty()) spec.key.assign(1, '\0');
  last_id_ = std::max(last_id_, id);
  Watcher& watcher = watchers_[id];
  watcher.id = id;
  watcher.span = Span::of(spec.key, spec.range_end);
  // The model's revision is the one that the client is told. Amid a batch, the sequencer's is later.
  watcher.next = spec.start_revision > 0 ? spec.start_revision : reach_.host.model().revision() + 1;
  watcher.caught = {watcher.next, 0};
  watcher.fed = root_.revision();
  watcher.spec = std::move(spec);
  watcher.ready = std::move(ready);
  index_.insert(watcher.span.begin, end_of(watcher.span), &watcher);
  attach(watcher);
  if (watcher.behind()) expecting_.insert(id);
  return watcher;
}

// Their owners may still use an id that is gone, so no new one is like it.
void Watches::take_over(std::vector<etcd::MovedWatcher> moved) {
  for (etcd::MovedWatcher& each : moved) add(each.id, std::move(each.spec), std::move(each.ready));
  last_id_ = std::max(last_id_, etcd::WatchId{1} << 62U);
}

std::vector<etcd::MovedWatcher> Watches::move_out() {
  ++moves_;
  std::vector<etcd::MovedWatcher> moved;
  while (!watchers_.empty()) {
    Watcher& watcher = watchers_.begin()->second;
    watcher.spec.start_revision = std::max(watcher.next, given(watcher) + 1);
    moved.push_back({watcher.id, std::move(watcher.spec), std::move(watcher.ready)});
    remove(moved.back().id);
  }
  return moved;
}

void Watches::remove(etcd::WatchId id) {
  Watcher* watcher = find(id);
  if (watcher == nullptr) return;
  detach(*watcher);
  index_.erase(watcher->span.begin, end_of(watcher->span), watcher);
  expecting_.erase(id);
  watchers_.erase(id);
}

void Watches::attach(Watcher& watcher) {
  for (const Shard* shard : root_.shards(watcher.span)) {
    watcher.shards.push_back(shard->id);
    const auto [at, fresh] = tails_.try_emplace(shard->id);
    if (fresh) at->second = {.next = {root_.revision() + 1, 0}, .life = ++last_life_};
    at->second.watchers.insert(watcher.id);
  }
}

void Watches::detach(Watcher& watcher) {
  for (const ShardId shard : std::exchange(watcher.shards, {})) {
    auto& watching = tails_.at(shard).watchers;
    watching.erase(watcher.id);
    if (watching.empty()) tails_.erase(shard);
  }
}

// Up to here, its queue has all that it was not given.
Revision Watches::horizon(const Watcher& watcher) const {
  if (watcher.behind()) return watcher.caught.revision - 1;
  Revision closed = root_.revision();
  for (const ShardId shard : watcher.shards) closed = std::min(closed, tails_.at(shard).next.revision - 1);
  return std::max(closed, watcher.fed);
}

Revision Watches::given(const Watcher& watcher) const {
  const Revision all = horizon(watcher);
  return watcher.queue.empty() ? all : std::min(all, watcher.queue.begin()->first.revision - 1);
}

// It gives up what the tails have brought it beyond its horizon, and reads that by itself.
void Watches::restart(Watcher& watcher) {
  if (!watcher.behind()) watcher.caught = {std::max(horizon(watcher) + 1, watcher.next), 0};
  for (auto at = watcher.queue.lower_bound(watcher.caught); at != watcher.queue.end();
       at = watcher.queue.erase(at))
    watcher.bytes -= at->second.size() + queue_overhead;
  watcher.fed = root_.revision();
  expecting_.insert(watcher.id);
}

bool Watches::synced(etcd::WatchId id) const {
  const auto at = watchers_.find(id);
  return at != watchers_.end() && given(at->second) >= root_.revision();
}

Revision Watches::reached(etcd::WatchId id, Revision wanted) {
  Watcher* watcher = find(id);
  if (watcher == nullptr) return 0;
  const Revision revision = given(*watcher);
  if (revision < wanted) {
    watcher->wanted = wanted;
    expecting_.insert(id);
  }
  return revision;
}

etcd::WatchBatch Watches::poll(etcd::WatchId id, std::size_t max_bytes) {
  etcd::WatchBatch batch;
  Watcher* watcher = find(id);
  if (watcher == nullptr) return batch;
  batch.revision = horizon(*watcher);
  auto& queue = watcher->queue;
  for (std::size_t bytes = 0; !queue.empty() && queue.begin()->first.revision <= batch.revision;
       queue.erase(queue.begin())) {
    auto& [at, event] = *queue.begin();
    if (bytes >= max_bytes && !batch.events.empty() && at.revision != batch.revisions.back()) {
      batch.more = true;
      batch.revision = at.revision - 1;
      break;
    }
    bytes += event.size();
    watcher->bytes -= event.size() + queue_overhead;
    batch.revisions.push_back(at.revision);
    batch.events.push_back(std::move(event));
  }
  batch.rows = batch.events.size();
  watcher->next = std::max(watcher->next, batch.revision + 1);
  watcher->armed = !batch.more;
  if (batch.more || !watcher->behind() || watcher->reading) return batch;
  const Revision compacted = std::max(watcher->compacted, root_.compacted());
  if (watcher->caught.revision < compacted) {
    batch.compact_revision = compacted;
    remove(id);
  } else {
    catch_up(id);
  }
  return batch;
}

// One page. The next is read when the watcher has taken this one.
Future<Nothing> Watches::catch_up(etcd::WatchId id) {
  Watcher* watcher = find(id);
  watcher->reading = true;
  std::vector<ShardId> shards;
  for (const Shard* shard : root_.shards(watcher->span)) shards.push_back(shard->id);
  const AskHistory history{watcher->span, watcher->caught};
  const std::uint64_t moves = moves_;
  const auto page = co_await reach_.page(shards, history, watcher->fed, root_.compacted(), reach_.deadline());
  watcher = find(id);
  if (watcher == nullptr || moves != moves_) co_return Nothing();
  watcher->reading = false;
  if (page) {
    for (const Event& event : page->events) {
      if (!wants(watcher->spec, event)) continue;
      const auto queued = watcher->queue.emplace(event.at, encoded(event, watcher->spec.prev_kv));
      watcher->bytes += queued->second.size() + queue_overhead;
    }
    watcher->caught = page->next;
  } else if (page.error().status == Status::compacted) {
    watcher->compacted = page.error().standing.compacted;
  }
  expecting_.insert(id);
  tell();
  co_return Nothing();
}

// ---- Tails.

void Watches::changed() {
  if (!root_.sharded()) return;
  follow_map();
  std::vector<std::pair<ShardId, std::uint64_t>> due;
  for (auto& [shard, tail] : tails_) {
    if (tail.fetching) continue;
    if (root_.find(shard)->last >= tail.next.revision) {
      due.emplace_back(shard, tail.life);
    } else {
      tail.next = std::max(tail.next, Position{root_.revision() + 1, 0});
    }
  }
  for (const auto& [shard, life] : due) follow(shard, life);
  tell();
}

void Watches::follow_map() {
  if (std::exchange(switches_, root_.switches()) == root_.switches()) return;
  std::set<etcd::WatchId> orphans;
  for (const auto& [shard, tail] : tails_) {
    if (!root_.serves(shard)) orphans.insert(tail.watchers.begin(), tail.watchers.end());
  }
  for (const etcd::WatchId id : orphans) {
    Watcher& watcher = watchers_.at(id);
    restart(watcher);
    detach(watcher);
    attach(watcher);
  }
}

Future<Nothing> Watches::follow(ShardId shard, std::uint64_t life) {
  tails_.at(shard).fetching = true;
  const std::vector<ShardId> shards{shard};
  const AskHistory history{.from = tails_.at(shard).next};
  const auto page = co_await reach_.page(shards, history, root_.revision(), 0, reach_.deadline());
  const auto at = tails_.find(shard);
  if (at == tails_.end() || at->second.life != life) co_return Nothing();
  Tail& tail = at->second;
  tail.fetching = false;
  if (page) {
    for (const Event& event : page->events) hand_out(event);
    tail.next = page->next;
  } else if (page.error().status == Status::compacted) {
    for (const etcd::WatchId id : tail.watchers) restart(watchers_.at(id));
    tail.next = {root_.revision() + 1, 0};
  }
  changed();
  co_return Nothing();
}

void Watches::hand_out(const Event& event) {
  Bytes forms[2];
  index_.for_each_containing(event.key, [&](Watcher* watcher) {
    if (event.at.revision <= watcher->fed || event.at.revision < watcher->next ||
        !wants(watcher->spec, event))
      return;
    if (watcher->bytes > most_queued_bytes) return restart(*watcher);
    Bytes& form = forms[watcher->spec.prev_kv ? 1 : 0];
    if (form.empty()) form = encoded(event, watcher->spec.prev_kv);
    watcher->queue.emplace(event.at, form);
    watcher->bytes += form.size() + queue_overhead;
    expecting_.insert(watcher->id);
  });
}

// A callback may add, remove and poll, itself too.
void Watches::tell() {
  if (!root_.sharded()) return;  // the watchers are about to move
  for (const etcd::WatchId id : std::vector(expecting_.begin(), expecting_.end())) {
    Watcher* watcher = find(id);
    if (watcher == nullptr) continue;
    const Revision all = horizon(*watcher);
    const bool progressed = watcher->wanted != 0 && all >= watcher->wanted;
    const bool has_events = !watcher->queue.empty() && watcher->queue.begin()->first.revision <= all;
    const bool due = progressed || has_events || (watcher->behind() && !watcher->reading);
    if (progressed) watcher->wanted = 0;
    if (watcher->queue.empty() && watcher->wanted == 0) expecting_.erase(id);
    if (!due || !std::exchange(watcher->armed, false)) continue;
    auto ready = std::move(watcher->ready);
    if (ready) ready();
    if (Watcher* still = find(id)) still->ready = std::move(ready);
  }
}

}  // namespace quorate::shard
