#include "storage/census.h"

#include <algorithm>
#include <cstdlib>
#include <iterator>
#include <utility>

namespace quorate::storage {

void Census::change(std::int64_t revision, std::string_view key, std::int64_t keys) {
  const std::lock_guard lock(mutex_);
  changed_ = revision;
  if (!asked_) {
    journal_after_ = revision;
    return;
  }
  now_.add(key, keys);
  journal_bytes_ += journal_.emplace_back(Entry{revision, keys, std::string(key)}).bytes();
  for (; journal_bytes_ > limits_.journal_bytes; journal_.pop_front()) {
    journal_bytes_ -= journal_.front().bytes();
    journal_after_ = journal_.front().revision;
  }
}

Census::Advice Census::front(std::int64_t revision, std::string_view from, std::string_view end) {
  const std::lock_guard lock(mutex_);
  asked_ = true;
  std::size_t units = 1;
  const Runs& runs = runs_at(revision, units);
  return {runs.front(from, end), runs.keys_a_run(limits_.runs_bytes / 2), limits_.run_units, units};
}

void Census::learn(std::int64_t revision, std::vector<Run> runs, std::string_view end) {
  const std::lock_guard lock(mutex_);
  if (revision < changed_) {
    std::size_t units = 0;
    enter(runs_at(revision, units), runs, end);
    if (revision < journal_after_) return;
  }
  const auto begin_of = [](const Run& run) { return run.begin.view(); };
  for (auto entry = after(revision); entry != journal_.end(); ++entry) {
    const std::string_view key = entry->key;
    if (key < runs.front().begin.view() || !lies_before(key, end)) continue;
    *std::prev(std::ranges::upper_bound(runs, key, {}, begin_of))->keys += entry->keys;
  }
  enter(now_, runs, end);
  for (Earlier& other : earlier_) other.complete = other.complete && other.revision == revision;
}

std::size_t Census::bytes() const {
  const std::lock_guard lock(mutex_);
  return journal_bytes_ + now_.bytes();
}

void Census::enter(Runs& into, const std::vector<Run>& runs, std::string_view end) const {
  into.replace(runs, end);
  if (into.bytes() > limits_.runs_bytes) into.shrink_to(limits_.runs_bytes / 4 * 3);
}

Census::Journal::const_iterator Census::after(std::int64_t revision) const {
  return std::ranges::upper_bound(journal_, revision, {}, &Entry::revision);
}

Runs& Census::runs_at(std::int64_t revision, std::size_t& units) {
  if (revision >= changed_) return now_;
  if (const auto kept = std::ranges::find(earlier_, revision, &Earlier::revision); kept != earlier_.end()) {
    earlier_.splice(earlier_.begin(), earlier_, kept);
  } else {
    earlier_.push_front({revision, revision < journal_after_ ? Runs() : derive(revision, units)});
    if (earlier_.size() > limits_.revisions) earlier_.pop_back();
  }
  return earlier_.front().runs;
}

// From the runs of the nearest revision, with the births and deaths between.
Runs Census::derive(std::int64_t revision, std::size_t& units) const {
  const auto wanted = after(revision);
  auto at = journal_.end();
  Runs runs = now_;
  for (const Earlier& other : earlier_) {
    if (!other.complete || other.revision < journal_after_) continue;
    const auto its = after(other.revision);
    if (std::abs(its - wanted) >= std::abs(at - wanted)) continue;
    at = its;
    runs = other.runs;
  }
  units += static_cast<std::size_t>(std::abs(at - wanted));
  for (; at < wanted; ++at) runs.add(at->key, at->keys);
  for (auto undone = wanted; undone < at; ++undone) runs.add(undone->key, -undone->keys);
  return runs;
}

}  // namespace quorate::storage
