#include "sim/judges/durable_shadow.h"

#include <algorithm>
#include <iterator>

#include <fmt/format.h>

#include "storage/wal.h"

namespace quorate::sim {

DurableShadow::Records DurableShadow::records_of(const Logs& logs) {
  Records records;
  for (const auto& [group, log] : logs) records[group] = log.records;
  return records;
}

bool DurableShadow::same(Records one, Records other) {
  const auto none = [](const auto& group) { return group.second.empty(); };
  std::erase_if(one, none);
  std::erase_if(other, none);
  return one == other;
}

void DurableShadow::Kept::apply(const Write& write) {
  if (const auto* put = std::get_if<PutRecord>(&write)) {
    if (put->value.empty()) {
      records.erase(put->key);
    } else {
      records[put->key] = put->value;
    }
  } else if (const auto* append = std::get_if<AppendEntries>(&write)) {
    log.insert(log.end(), append->entries.begin(), append->entries.end());
  } else if (const auto* truncate = std::get_if<TruncateFrom>(&write)) {
    while (!log.empty() && log.back().index >= truncate->index) log.pop_back();
  } else if (const auto* taken = std::get_if<SnapshotTaken>(&write)) {
    snapshot = taken->meta;
    while (!log.empty() && log.front().index <= taken->meta.index) log.pop_front();
  }
}

std::optional<std::string> DurableShadow::Kept::difference(const Recovered& found) const {
  if (found.snapshot != snapshot) {
    return fmt::format("a snapshot at {} instead of {}", found.snapshot ? found.snapshot->index.value : 0,
                       snapshot ? snapshot->index.value : 0);
  }
  if (found.records != records) {
    for (const auto& [key, value] : records) {
      const auto it = found.records.find(key);
      if (it == found.records.end() || it->second != value) return fmt::format("an older record '{}'", key);
    }
    return "a record that was erased";
  }
  // The recovered log may begin earlier: what is at or below the snapshot does not count.
  auto it = found.log.begin();
  while (it != found.log.end() && snapshot && it->index <= snapshot->index) ++it;
  const auto count = static_cast<std::size_t>(found.log.end() - it);
  if (count != log.size()) {
    return fmt::format("a log that ends at {} instead of {}",
                       found.log.empty() ? 0 : found.log.back().index.value,
                       log.empty() ? 0 : log.back().index.value);
  }
  for (std::size_t i = 0; i < count; ++i) {
    if (it[static_cast<std::ptrdiff_t>(i)] != log[i])
      return fmt::format("another entry at {}", log[i].index.value);
  }
  return std::nullopt;
}

void DurableShadow::apply(const Submitted& submitted) {
  for (const Write& write : submitted.writes) {
    kept_[submitted.group].apply(write);
    if (storage::ends_group(std::get_if<SnapshotTaken>(&write))) kept_.erase(submitted.group);
  }
}

std::optional<std::string> DurableShadow::difference(const Logs& found) const {
  for (const auto& [group, kept] : kept_) {
    const auto its = found.find(group);
    if (auto differs = its == found.end() ? kept.difference({}) : kept.difference(its->second))
      return differs;
  }
  for (const auto& [group, log] : found) {
    if (kept_.contains(group)) continue;
    if (auto differs = Kept().difference(log)) return differs;
  }
  return std::nullopt;
}

bool DurableShadow::has(const Records& records) const {
  Records own;
  for (const auto& [group, kept] : kept_) own[group] = kept.records;
  return same(std::move(own), records);
}

// The newest are kept apart: damage may hide some of them.
void DurableShadow::synced(std::size_t count) {
  constexpr std::size_t kept = 4;
  if (count == 0) return;
  if (syncs_.size() == kept) settle_oldest();
  const auto end = in_flight_.begin() + static_cast<std::ptrdiff_t>(count);
  syncs_.emplace_back(std::make_move_iterator(in_flight_.begin()), std::make_move_iterator(end));
  in_flight_.erase(in_flight_.begin(), end);
  ++newest_;
}

void DurableShadow::settle_oldest() {
  for (const Submitted& submitted : syncs_.front()) apply(submitted);
  syncs_.erase(syncs_.begin());
}

std::optional<std::string> DurableShadow::recovered(const Logs& found) {
  DurableShadow then = *this;
  missed_.reset();
  auto broken = then.difference(found);
  if (!broken) missed_ = then.syncs_.size();
  while (!then.syncs_.empty()) {
    then.settle_oldest();
    broken = then.difference(found);
    if (!broken) missed_ = then.syncs_.size();
  }
  std::size_t more = 0;  // writes that were in flight
  for (; broken && more < in_flight_.size(); ++more) {
    then.apply(in_flight_[more]);
    if (!then.difference(found)) broken.reset();
  }
  if (broken) {
    reset(found);
    return broken;
  }
  missed_ = 0;
  synced(more);
  in_flight_.clear();
  return std::nullopt;
}

std::optional<std::size_t> DurableShadow::lacking(const Records& records) const {
  DurableShadow then = *this;
  std::optional<std::size_t> lacking;
  if (then.has(records)) lacking = then.syncs_.size();
  while (!then.syncs_.empty()) {
    then.settle_oldest();
    if (then.has(records)) lacking = then.syncs_.size();
  }
  for (const Submitted& submitted : in_flight_) {
    then.apply(submitted);
    if (then.has(records)) lacking = 0;
  }
  return lacking;
}

DurableShadow::Logs DurableShadow::logs() {
  while (!syncs_.empty()) settle_oldest();
  Logs all;
  for (const auto& [group, kept] : kept_)
    all[group] = {kept.records, kept.snapshot, {kept.log.begin(), kept.log.end()}};
  return all;
}

void DurableShadow::reset(const Logs& found) {
  in_flight_.clear();
  syncs_.clear();
  kept_.clear();
  for (const auto& [group, log] : found) {
    Kept& kept = kept_[group] = {log.records, log.snapshot, {log.log.begin(), log.log.end()}};
    if (log.snapshot) kept.apply(SnapshotTaken{*log.snapshot});
  }
}

}  // namespace quorate::sim
