#include "replog/multi_paxos/acceptor.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "replog/leading/standstill.h"
#include "replog/multi_paxos/records.h"

namespace quorate::multi_paxos {

namespace {
constexpr std::uint64_t slots_between_notes = 1024;
constexpr std::size_t max_runs = 1024;
}  // namespace

void Acceptor::promise(const Ballot& ballot) {
  promised_ = ballot;
  promise_staged_ = true;
  heard_of(ballot.round);
  told_ = held_ = decided_;
}

const Vote* Acceptor::vote(Index slot) const {
  if (slot > base_ && slot <= last()) return &log_[(slot - base_) - 1];
  const auto it = ahead_.find(slot);
  return it == ahead_.end() ? nullptr : &it->second;
}

// Paxos Made Simple §2.2: the proposal of the highest ballot is what counts, so the one before is forgotten.
// Within a round each slot has one value: what was accepted in this round is this very one.
bool Acceptor::accept(std::vector<Entry> values) {
  const Epoch round = promised_.round;
  bool all = true;
  for (Entry& value : values) {
    if (value.index <= base_) continue;
    const Vote* before = vote(value.index);
    if (before != nullptr && before->round >= round) continue;
    if (value.index <= decided_ && before->value.epoch != value.epoch) {
      // A later ballot may have decided, of which this proposer had not heard. Otherwise no correct cluster
      // comes here.
      if (highest_round_ <= round) contradicted_ = value.index;
      return false;
    }
    if (value.index > last().next()) {
      all = all && put_ahead(std::move(value), round);
      if (!all) break;
    } else {
      put(std::move(value), round);
    }
  }
  advance();
  return all;
}

void Acceptor::put(Entry value, Epoch round) {
  const Index slot = value.index;
  const bool another = slot <= last() && at(slot).epoch != value.epoch;
  if (another) forget_again(slot);
  if (round != value.epoch) note_again(slot, round);
  if (slot > last()) {
    log_.push_back({std::move(value), round});
    return join_ahead();
  }
  Vote& vote = own(slot);
  vote.round = round;
  if (!another) return;
  vote.value = std::move(value);
  if (slot > written_) return;
  changed_ = changed_.none() ? slot : std::min(changed_, slot);
  again_staged_ = true;  // what is written anew keeps its ballots beside it
  durable_ = std::min(durable_, slot.prev());
  for (auto& write : unsettled_) write.last = std::min(write.last, slot.prev());
}

bool Acceptor::put_ahead(Entry value, Epoch round) {
  const Index slot = value.index;
  const std::size_t bytes = cost(value);
  if (!ahead_.empty() && ahead_bytes_ + bytes > max_ahead_bytes_) return false;
  const auto [place, first] = ahead_.try_emplace(slot);
  Vote& vote = place->second;
  if (!first) ahead_bytes_ -= cost(vote.value);
  ahead_bytes_ += bytes;
  vote = {std::move(value), round};
  staged_.emplace_back(PutRecord{ahead_key(slot), codec::encode(vote)});
  return true;
}

void Acceptor::drop_ahead(Index slot) {
  const auto it = ahead_.find(slot);
  if (it == ahead_.end()) return;
  ahead_bytes_ -= cost(it->second.value);
  staged_.emplace_back(PutRecord{ahead_key(slot), {}});
  ahead_.erase(it);
}

// The gap is filled: what was accepted behind it follows in the log.
void Acceptor::join_ahead() {
  while (!ahead_.empty() && ahead_.begin()->first <= last().next()) {
    const Index slot = ahead_.begin()->first;
    if (slot == last().next()) {
      Vote vote = ahead_.begin()->second;
      if (vote.round != vote.value.epoch) note_again(slot, vote.round);
      log_.push_back(std::move(vote));
    }
    drop_ahead(slot);
  }
}

void Acceptor::note_again(Index slot, Epoch round) {
  again_staged_ = true;
  if (!again_.empty() && again_.back().round == round && again_.back().last.next() == slot) {
    again_.back().last = slot;
  } else {
    again_.push_back({slot, slot, round});
  }
}

// It has another value now: what was accepted there before counts no more.
void Acceptor::forget_again(Index slot) {
  std::vector<Again> kept;
  for (const Again& each : again_) {
    if (slot < each.first || slot > each.last) {
      kept.push_back(each);
      continue;
    }
    if (each.first < slot) kept.push_back({each.first, slot.prev(), each.round});
    if (slot < each.last) kept.push_back({slot.next(), each.last, each.round});
  }
  again_ = std::move(kept);
}

void Acceptor::told(Index decided) {
  told_ = std::max(told_, decided);
  advance();
}

// A slot is decided here if the proposer says so and its value, the one of its ballot, was accepted. Of
// others it is only known that something was chosen.
void Acceptor::advance() {
  held_ = std::max({held_, told_, decided_});
  for (const Vote* next = vote(held_.next()); next != nullptr && next->round == promised_.round;
       next = vote(held_.next())) {
    ++held_;
  }
  while (decided_ < std::min(told_, last()) && own(decided_.next()).round == promised_.round) ++decided_;
}

void Acceptor::choose(Entry value) {
  const Index slot = decided_.next();
  if (slot > last() || at(slot).epoch != value.epoch) {
    const Epoch first_proposed = value.epoch;
    put(std::move(value), first_proposed);
    learnt_ = true;
  }
  decided_ = slot;
  advance();
}

bool Acceptor::choose_own(Epoch epoch) {
  if (decided_ >= last() || at(decided_.next()).epoch != epoch) return false;
  ++decided_;
  advance();
  return true;
}

std::vector<Entry> Acceptor::values(Index first, Index last, std::size_t max_bytes) const {
  std::vector<Entry> found;
  first = std::max(first, base_.next());
  last = std::min(last, this->last());
  if (first > last) return found;
  found.reserve(last - first + 1);
  std::size_t bytes = 0;
  for (Index slot = first; slot <= last; ++slot) {
    const Entry& value = at(slot);
    bytes += cost(value);
    if (bytes > max_bytes && !found.empty()) break;
    found.push_back(value);
  }
  return found;
}

std::vector<Vote> Acceptor::votes_from(Index from, std::size_t max_bytes, Index& upto) const {
  std::vector<Vote> found;
  std::size_t bytes = 0;
  const auto add = [&](const Vote& vote) {
    bytes += cost(vote.value);
    if (bytes > max_bytes && !found.empty()) return false;
    found.push_back(vote);
    return true;
  };
  upto = Index();
  for (Index slot = std::max(from, base_.next()); slot <= last(); ++slot) {
    if (add(log_[(slot - base_) - 1])) continue;
    upto = slot.prev();
    return found;
  }
  for (auto it = ahead_.lower_bound(from); it != ahead_.end(); ++it) {
    if (add(it->second)) continue;
    upto = it->first.prev();
    return found;
  }
  return found;
}

std::vector<Run> Acceptor::runs(Index from, Index last) const {
  std::vector<Run> found;
  last = std::min(last, this->last());
  for (Index slot = std::max(from, base_.next()); slot <= last; ++slot) {
    const Epoch epoch = at(slot).epoch;
    if (!found.empty() && found.back().epoch == epoch) {
      found.back().last = slot;
    } else if (found.size() == max_runs) {
      break;
    } else {
      found.push_back({epoch, slot});
    }
  }
  return found;
}

void Acceptor::cut(const SnapshotMeta& meta, std::size_t keep_entries, std::size_t keep_bytes) {
  staged_.emplace_back(SnapshotTaken{meta});
  learnt_ = true;           // its members stand after a restart: so must the round that decided them
  Index from = meta.index;  // what is behind it stays
  std::size_t bytes = 0;
  while (from > base_ && meta.index - from < keep_entries) {
    bytes += at(from).payload.size();
    if (bytes > keep_bytes) break;
    from = from.prev();
  }
  if (from <= base_) return;
  log_.erase(log_.begin(), log_.begin() + static_cast<std::ptrdiff_t>(from - base_));
  base_ = from;
}

// Some of what was accepted up to there may have lost against other values. It must not stay in the log:
// after a crash all that lies behind a state passes for decided.
void Acceptor::restore(const SnapshotMeta& meta) {
  if (last() >= meta.index) staged_.emplace_back(TruncateFrom{decided_.next()});
  staged_.emplace_back(SnapshotTaken{meta});
  written_ = meta.index;  // there the log begins anew, with what was accepted in later slots
  again_staged_ = again_staged_ || !again_.empty();
  learnt_ = true;  // the round that decided its members must stand after a restart, too
  if (last() <= meta.index) {
    log_.clear();
  } else {
    log_.erase(log_.begin(), log_.begin() + static_cast<std::ptrdiff_t>(meta.index - base_));
  }
  base_ = decided_ = meta.index;
  while (!ahead_.empty() && ahead_.begin()->first <= meta.index) drop_ahead(ahead_.begin()->first);
  join_ahead();
  advance();
}

std::vector<Write> Acceptor::take_writes() {
  std::vector<Write> writes = std::exchange(staged_, {});
  if (!changed_.none()) {
    writes.emplace_back(TruncateFrom{changed_});
    written_ = changed_.prev();
    changed_ = Index();
  }
  if (written_ < last()) {
    writes.emplace_back(AppendEntries{values(written_.next(), last(), SIZE_MAX)});
    written_ = last();
  }
  if (std::exchange(promise_staged_, false))
    writes.emplace_back(PutRecord{promised_key, codec::encode(promised_)});
  if (std::exchange(again_staged_, false)) {
    std::erase_if(again_, [&](const Again& each) { return each.last <= base_; });
    writes.emplace_back(PutRecord{again_key, again_.empty() ? Bytes() : codec::encode(again_)});
  }
  // What was learnt is no vote, and must not be taken for one after a restart. And a restart need not ask
  // again about all that is behind the snapshot.
  const bool many = !writes.empty() && decided_ - noted_ >= slots_between_notes;
  if (std::exchange(learnt_, false) || many) {
    writes.emplace_back(PutRecord{decided_key, codec::encode(Prefix{decided_, highest_round_})});
    noted_ = decided_;
  }
  return writes;
}

void Acceptor::persisted(Ticket upto) {
  while (!unsettled_.empty() && unsettled_.front().ticket <= upto) {
    durable_ = std::max(durable_, unsettled_.front().last);
    unsettled_.pop_front();
  }
}

void Acceptor::forgive(Instant now, Duration stood_still) {
  for (auto& write : unsettled_) leading::forgive(write.since, write.forgiven, stood_still, now);
}

std::optional<std::string> Acceptor::check_invariants() const {
  if (decided_ < base_) return "cut what is not decided";
  if (decided_ > last()) return "decided what is not here";
  if (durable_ > last()) return "durable behind the end of the log";
  if (written_ != last() || !changed_.none() || !staged_.empty() || promise_staged_ || again_staged_)
    return "a change was not made durable at the end of its step";
  if (!ahead_.empty() && ahead_.begin()->first <= last().next()) return "a gap that is none";
  if (last() != base_ && (at(last()).index != last() || at(base_.next()).index != base_.next()))
    return "a value out of its slot";
  if (last() != decided_ && log_.back().round > promised_.round) return "accepted above the promise";
  if (held_ < decided_) return "lacks what is decided";
  return std::nullopt;
}

}  // namespace quorate::multi_paxos
