#include "redis/ring/coordinator.h"

#include <algorithm>
#include <utility>

namespace quorate::eventual {
namespace {

bool is_among_first(const Range& range, Quorum quorum, NodeId member) {
  const auto at = std::ranges::find(range.owners, member);
  return at != range.owners.end() && (quorum.n == 0 || std::cmp_less(at - range.owners.begin(), quorum.n));
}

}  // namespace

void Coordinator::Poll::note(std::optional<Part> its_witness) {
  if (!its_witness) return;
  clash = clash || (witness && witness != its_witness);
  witness = its_witness;
}

Coordinator::Coordinator(Site& site, Peers& peers) : site_(&site), peers_(&peers) {
  released_.fill(site.author().serial);
}

void Coordinator::run(std::vector<Access> keys, Quorum quorum, Step act, Step done) {
  const std::uint64_t id = site_->next_id();
  Operation& operation = operations_[id] = {.id = id,
                                            .term = site_->term,
                                            .quorum = site_->quorum(quorum),
                                            .keys = std::move(keys),
                                            .act = std::move(act),
                                            .done = std::move(done)};
  operation.asked_at = site_->now();
  operation.deadline = operation.asked_at + site_->settings.time_out;
  operation.open = operation.keys.size();
  operation.polls.resize(operation.keys.size());
  Duration expected{};
  for (std::size_t item = 0; item < operation.keys.size(); ++item) {
    Access& access = operation.keys[item];
    Poll& poll = operation.polls[item];
    Excerpt own = site_->store.excerpt(access.key, access.parts);
    poll.row = std::move(own.row);
    poll.stored = std::move(own.stored);
    poll.note(own.witness);
    poll.hash = hash_of(access.key, poll.row.view());
    access.seen.value = value_in(poll.row).value_or(Value());
    fetching_.emplace(access.key, &access.seen);
    count_own_row(operation, item);
    look_at(operation, item);
    for (const NodeId member : poll.asked) expected = std::max(expected, peers_->delay(member));
  }
  if (operation.open != 0)
    wake_in(operation, std::clamp<Duration>(2 * expected, 2ms, site_->settings.patience / 2));
  go_on(operation);
}

void Coordinator::count_own_row(Operation& operation, std::size_t item) {
  Poll& poll = operation.polls[item];
  if (poll.has(site_->self)) return;
  const std::size_t range = range_of(operation.keys[item].key);
  poll.proven = poll.proven || site_->owns_whole(range);
  if (!site_->whole || !is_among_first(site_->ring[range], operation.quorum, site_->self))
    return poll.others.push_back(site_->self);
  poll.owners.push_back(site_->self);
  poll.hashes.push_back(poll.hash);
}

void Coordinator::ask(Operation& operation, std::size_t item, NodeId member) {
  Poll& poll = operation.polls[item];
  if (member == site_->self || among(poll.asked, member)) return;
  poll.asked.push_back(member);
  const Tag tag{operation.id, static_cast<std::uint32_t>(item)};
  const Access& access = operation.keys[item];
  if (operation.phase != Phase::fetching) return site_->send_row(member, tag, access.key, poll.row);
  site_->send(member, Fetch{tag, Bytes::copy(access.key), poll.hash, access.parts});
}

// Asks the fastest owners, and substitutes where those are too few. True while an owner is waited for.
bool Coordinator::canvass(Operation& operation, std::size_t item, std::size_t wanted) {
  const Poll& poll = operation.polls[item];
  const Range& range = site_->ring[range_of(operation.keys[item].key)];
  if (poll.owners.size() >= wanted) return false;
  Nodes awaited;
  for (const NodeId owner : range.owners) {
    if (!is_among_first(range, operation.quorum, owner)) break;
    if (!operation.late && !poll.has(owner) && peers_->reachable(owner)) awaited.push_back(owner);
  }
  std::ranges::sort(awaited, {}, [&](NodeId owner) {
    return std::tuple(!among(poll.asked, owner), peers_->delay(owner), owner);
  });
  std::size_t hoped = poll.owners.size();
  for (const NodeId owner : awaited) {
    if (hoped++ < wanted || operation.hedged) ask(operation, item, owner);
  }
  if (hoped >= wanted) return true;
  for (const NodeId owner : range.owners) {
    if (!poll.has(owner)) ask(operation, item, owner);  // it may be back, or is behind the first N
  }
  hoped += poll.others.size();
  for (const NodeId other : range.substitutes) {
    if (poll.has(other)) continue;
    if (operation.late || (peers_->reachable(other) && hoped++ < wanted)) ask(operation, item, other);
  }
  return !awaited.empty();
}

// A substitute's "not found" is no proof of absence, so a read needs an owner. A write does not.
void Coordinator::look_at(Operation& operation, std::size_t item) {
  Poll& poll = operation.polls[item];
  Access& access = operation.keys[item];
  if (!poll.open) return;
  std::uint32_t r = operation.quorum.r;
  std::uint32_t w = operation.quorum.w;
  const bool fetching = operation.phase == Phase::fetching;
  const bool waits = canvass(operation, item, fetching ? r : w);
  const std::size_t answers = poll.owners.size() + poll.others.size();
  const auto may_answer = [&](NodeId member) { return !poll.has(member) && peers_->reachable(member); };
  if (operation.quorum.or_fewer && std::ranges::none_of(poll.asked, may_answer)) r = w = 1;
  if (fetching) {
    access.readable = answers >= r && poll.proven;
    access.writable = answers >= std::min(r, w);
  } else {
    access.stored = answers >= w;
  }
  if (waits || !(!fetching ? access.stored : access.writes ? access.writable : access.readable)) return;
  poll.open = false;
  --operation.open;
}

void Coordinator::on(NodeId from, const Fetched& fetched) {
  const auto found = operations_.find(fetched.tag.id);
  if (found == operations_.end()) return;
  Operation& operation = found->second;
  const std::size_t item = fetched.tag.item;
  if (operation.phase != Phase::fetching || item >= operation.keys.size()) return;
  Poll& poll = operation.polls[item];
  Access& access = operation.keys[item];
  const auto theirs = value_in(fetched.row.value_or(Bytes()));
  if (!theirs || poll.has(from)) return;
  if (!operation.hedged) peers_->answered(from, site_->now() - operation.asked_at);
  merge(access.seen.value, *theirs);
  poll.differs = poll.differs || fetched.row;
  poll.note(fetched.witness);
  // Under an older charter it may take itself for an owner.
  const Range& range = site_->ring[range_of(access.key)];
  poll.proven = poll.proven || (fetched.whole && among(range.owners, from));
  if (fetched.whole && is_among_first(range, operation.quorum, from)) {
    poll.owners.push_back(from);
    poll.hashes.push_back(fetched.row ? hash_of(access.key, fetched.row->view()) : poll.hash);
  } else {
    poll.others.push_back(from);
  }
  look_at(operation, item);
  go_on(operation);
}

void Coordinator::on(NodeId from, const Stored& stored) {
  const auto found = operations_.find(stored.tag.id);
  if (found == operations_.end()) return;
  Operation& operation = found->second;
  const std::size_t item = stored.tag.item;
  if (operation.phase == Phase::fetching || item >= operation.keys.size()) return;
  Poll& poll = operation.polls[item];
  if (poll.has(from)) return;
  const std::string& key = operation.keys[item].key;
  const Range& range = site_->ring[range_of(key)];
  (is_among_first(range, operation.quorum, from) ? poll.owners : poll.others).push_back(from);
  if (std::ranges::all_of(range.holders, [&](NodeId holder) { return poll.has(holder); }))
    release(key, poll.row);
  if (operation.phase == Phase::lingering) return;
  look_at(operation, item);
  go_on(operation);
}

// The operation may be gone afterwards.
void Coordinator::go_on(Operation& operation) {
  if (operation.open == 0 && operation.phase == Phase::fetching && !act(operation))
    return run_again(operation);
  if (operation.open == 0) finish(operation);
}

void Coordinator::run_again(Operation& operation) {
  const auto ended = operations_.extract(operation.id);
  Operation& was = ended.mapped();
  std::vector<Access> keys;
  for (Access& access : was.keys) keys.push_back({std::move(access.key), access.writes});
  run(std::move(keys), was.quorum, std::move(was.act), std::move(was.done));
}

// Other requests may have written the keys meanwhile. From here to the store nothing comes between.
// False: excerpts do not do, and nothing is stored.
bool Coordinator::act(Operation& operation) {
  for (std::size_t item = 0; item < operation.keys.size(); ++item) {
    Access& access = operation.keys[item];
    Poll& poll = operation.polls[item];
    auto entry = fetching_.lower_bound(access.key);
    while (entry->second != &access.seen) ++entry;
    fetching_.erase(entry);
    if (site_->store.stored(access.key) != poll.stored) {
      const Excerpt own = site_->store.excerpt(access.key, access.parts);
      merge(access.seen.value, value_in(own.row).value_or(Value()));
      poll.note(own.witness);
    }
    access.seen.trusted_above = poll.proven ? 0 : released_[range_of(access.key)];
    access.seen.partial = access.parts && poll.witness;
    access.seen.lacks = access.seen.partial && (poll.clash || !shows_shape(access.seen.value, *poll.witness));
  }
  const auto lacks = [](const Access& access) { return access.seen.lacks; };
  if (operation.act && std::ranges::none_of(operation.keys, lacks)) operation.act(operation.keys);
  if (std::ranges::any_of(operation.keys, lacks)) return false;
  operation.phase = Phase::storing;
  operation.asked_at = site_->now();
  operation.deadline = operation.asked_at + site_->settings.time_out;
  operation.hedged = true;
  operation.late = false;
  for (std::size_t item = 0; item < operation.keys.size(); ++item) {
    Access& access = operation.keys[item];
    if (access.seen.changed) {
      store(operation, item);
      continue;
    }
    keep_read(access, operation.polls[item]);
    access.stored = true;
    operation.polls[item] = {.open = false};
  }
  if (operation.open != 0) wake_in(operation, site_->settings.patience);
  return true;
}

// Read repair. A member that is no holder keeps only what may not have reached all of them.
void Coordinator::keep_read(const Access& access, const Poll& poll) {
  if (!poll.differs) return;
  const std::size_t range = range_of(access.key);
  const Bytes row = row_of(access.seen.value);
  const std::uint64_t hash = hash_of(access.key, row.view());
  std::size_t agree = 0;
  for (std::size_t i = 0; i < poll.owners.size(); ++i) {
    if (poll.hashes[i] == hash) {
      ++agree;
    } else if (poll.owners[i] != site_->self) {
      site_->send_row(poll.owners[i], {}, access.key, row);
    }
  }
  const bool spread = agree == site_->ring[range].holders.size() ||
                      last_change(access.seen.value) + rounds_to_spread <= *site_->round;
  if (site_->holds(range) || !spread) site_->store.merge(access.key, access.seen.value, *site_->round);
}

// Repair brings the write to the owners behind the first N. A move does not wait for that, so then all get
// it.
void Coordinator::store(Operation& operation, std::size_t item) {
  const Access& access = operation.keys[item];
  const std::size_t range = range_of(access.key);
  operation.polls[item] = {.row = site_->store.merge(access.key, access.seen.value, *site_->round)};
  if (access.seen.counted) site_->counted[range] = site_->mark();
  site_->send(site_->self, Stored{{operation.id, static_cast<std::uint32_t>(item)}}, site_->mark());
  const Range& its = site_->ring[range];
  for (const NodeId holder : its.holders) {
    if (!is_among_first(its, operation.quorum, holder) && !site_->charter.moving()) continue;
    if (peers_->reachable(holder)) ask(operation, item, holder);
  }
  ++operation.open;
  look_at(operation, item);
}

// One that has made hints stays a while for the last answers, so that they need not be handed off.
void Coordinator::finish(Operation& operation) {
  Step done = std::move(operation.done);
  const auto is_hint = [this](const Access& each) {
    return each.seen.changed && !site_->holds(range_of(each.key));
  };
  if (std::ranges::none_of(operation.keys, is_hint)) {
    const auto ended = operations_.extract(operation.id);
    return done(ended.mapped().keys);
  }
  operation.phase = Phase::lingering;
  wake_in(operation, site_->settings.patience / 4);
  done(operation.keys);
}

// A request that is under way may have been answered before the holders had this.
void Coordinator::release(std::string_view key, const Bytes& delivered) {
  const std::size_t range = range_of(key);
  if (site_->holds(range) || site_->ring[range].holders.empty()) return;
  const Value known = value_in(delivered).value_or(Value());
  for (auto [at, end] = fetching_.equal_range(key); at != end; ++at) merge(at->second->value, known);
  site_->store.subtract(key, known);
  released_[range] = site_->author().serial;
}

bool Coordinator::has_ended_all_before(std::uint64_t term) const {
  return operations_.empty() || operations_.begin()->second.term >= term;
}

void Coordinator::wake_in(Operation& operation, Duration time) {
  operation.wake_at = site_->now() + time;
  if (operation.wake_at < timer_at_) site_->set_timer(Timer::coordinator, timer_at_ = operation.wake_at);
}

void Coordinator::timer() {
  timer_at_ = Instant::max();
  const Instant now = site_->now();
  std::vector<std::uint64_t> due;
  for (const auto& [id, operation] : operations_) {
    operation.wake_at <= now ? due.push_back(id) : void(timer_at_ = std::min(timer_at_, operation.wake_at));
  }
  if (timer_at_ != Instant::max()) site_->set_timer(Timer::coordinator, timer_at_);
  for (const std::uint64_t id : due) {
    if (const auto still = operations_.find(id); still != operations_.end()) wake(still->second);
  }
}

// At first the other owners are asked too. Later everybody is asked again, and substitutes count.
void Coordinator::wake(Operation& operation) {
  if (operation.phase == Phase::lingering) return void(operations_.erase(operation.id));
  const Instant now = site_->now();
  operation.late = std::exchange(operation.hedged, true);
  for (std::size_t item = 0; item < operation.keys.size(); ++item) {
    Poll& poll = operation.polls[item];
    if (!poll.open) continue;
    for (const NodeId member : poll.asked) {
      if (poll.has(member)) continue;
      operation.late ? peers_->missed(member, operation.asked_at)
                     : peers_->lags(member, now - operation.asked_at);
    }
    if (operation.late) poll.asked.clear();
    look_at(operation, item);
    if (!poll.open || !operation.late || operation.phase != Phase::fetching || poll.proven) continue;
    poll.others.clear();  // one of them may be whole by now
    count_own_row(operation, item);
    look_at(operation, item);
  }
  if (now >= operation.deadline) operation.open = 0;
  wake_in(operation, site_->settings.patience);
  go_on(operation);
}

}  // namespace quorate::eventual
