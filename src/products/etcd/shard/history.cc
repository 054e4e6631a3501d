#include "etcd/shard/history.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "etcd/model/leases.h"

namespace quorate::shard {
namespace {

constexpr std::size_t page_units = 2048;  // see models/pace.h
constexpr std::size_t units_of_all_pages = 8 * page_units;
constexpr std::size_t sample_size = 1024;

// The record before the event's revision.
std::optional<std::string> previous_tail(const storage::Reader& rows, Position superseded,
                                         Revision revision) {
  std::string row;
  while (superseded.revision != 0 && rows.get(etcd::table::history, etcd::history_key(superseded), row)) {
    const etcd::EventView before = etcd::decode_event(row);
    if (superseded.revision < revision) return std::string(before.tail);
    superseded = before.superseded;
  }
  return std::nullopt;
}

std::vector<std::string> sample_keys(const storage::Reader& rows, Revision revision, bool latest) {
  std::vector<std::string> keys;
  const auto event = rows.cursor(etcd::table::history);
  const auto take = [&] { keys.emplace_back(etcd::decode_event(event->value()).key); };
  event->seek_last(etcd::history_key({revision, etcd::last_sub}));
  for (; event->valid() && keys.size() < sample_size; event->prev()) take();
  if (latest || !event->valid()) return keys;
  keys.clear();
  event->seek({});
  const Revision first = etcd::history_position(event->key()).revision;
  constexpr Revision places = 256;
  for (Revision i = 0; i < places; ++i) {
    event->seek(etcd::history_key({first + (revision - first) / places * i, 0}));
    for (std::size_t n = 0; n < sample_size / places && event->valid(); ++n, event->next()) take();
  }
  return keys;
}

// The first rows of a table. They are collected first, since writing invalidates a cursor.
std::vector<std::pair<std::string, std::string>> front_of(const storage::Reader& rows, storage::Table table) {
  std::vector<std::pair<std::string, std::string>> front;
  models::Pace pace(page_units);
  const auto row = rows.cursor(table);
  for (row->seek({}); row->valid() && !pace.spent(); row->next()) {
    pace.spend(models::Pace::of_a_row(row->value().size()));
    front.emplace_back(row->key(), row->value());
  }
  return front;
}

}  // namespace

Page read_page(const storage::Reader& rows, const AskHistory& ask, Revision upto, Revision compacted) {
  Page page{.next = std::max(ask.from, Position{upto + 1, 0})};
  models::Pace pace(std::clamp<std::size_t>(units_of_all_pages / std::max(ask.asked, 1U), 1, page_units));
  const auto row = rows.cursor(etcd::table::history);
  for (row->seek(etcd::history_key(ask.from)); row->valid(); row->next()) {
    const Position at = etcd::history_position(row->key());
    if (at.revision > upto) break;
    if (pace.spent()) {
      page.next = at;
      break;
    }
    pace.spend(models::Pace::of_a_row(row->value().size()));
    const etcd::EventView seen = etcd::decode_event(row->value());
    if (!ask.span.contains(seen.key)) continue;
    Event event{at, seen.deleted, std::string(seen.key), std::string(seen.tail)};
    const bool creates = !seen.deleted && etcd::decode_tail(seen.tail).create == at.revision;
    if (!ask.for_copy && !creates && at.revision > compacted)
      event.prev = previous_tail(rows, seen.superseded, at.revision);
    if (event.prev) pace.spend(models::Pace::of_a_row(event.prev->size()));
    page.events.push_back(std::move(event));
  }
  return page;
}

Page merge_pages(std::vector<Page> pages) {
  Page all{.next = std::ranges::min_element(pages, {}, &Page::next)->next};
  for (Page& page : pages) {
    for (Event& event : page.events) {
      if (event.at < all.next) all.events.push_back(std::move(event));
    }
  }
  if (pages.size() > 1) std::ranges::stable_sort(all.events, {}, &Event::at);
  return all;
}

void adopt_events(const std::vector<Event>& events, Position& last, etcd::State& state,
                  storage::Transaction& txn) {
  etcd::Scratch scratch;
  etcd::Writer writer(state, txn, nullptr, scratch);
  for (const Event& event : events) {
    last = behind(last, event.at);
    writer.adopt(last, event.deleted, event.key, etcd::decode_tail(event.tail));
  }
}

std::vector<std::string> read_lease_keys(const storage::Reader& rows, LeaseId lease) {
  if (lease != 0) return etcd::attached_keys(rows, lease);
  std::vector<std::string> keys;
  const auto row = rows.cursor(etcd::table::attached);
  for (row->seek({}); row->valid(); row->next()) keys.emplace_back(row->key().substr(sizeof(LeaseId)));
  return keys;
}

std::vector<std::string> choose_cuts(const storage::Reader& rows, Revision revision, const AskCuts& ask) {
  std::vector<std::string> keys = sample_keys(rows, revision, ask.by_load);
  std::ranges::sort(keys);
  std::vector<std::string> cuts;
  for (std::size_t i = 1; i < std::min<std::size_t>(ask.parts, keys.size()); ++i) {
    const auto above = std::ranges::upper_bound(keys, cuts.empty() ? keys.front() : cuts.back());
    const auto even = keys.begin() + static_cast<std::ptrdiff_t>(keys.size() * i / ask.parts);
    if (above != keys.end()) cuts.push_back(*std::max(above, even));
  }
  return cuts;
}

bool purge_some(etcd::State& state, storage::Transaction& txn) {
  const auto records = front_of(txn, etcd::table::current);
  std::string element;
  for (const auto& [key, row] : records) {
    element.clear();
    etcd::append_payload(element, false, key, etcd::tail_of(row));
    state.live.remove(element);
    --state.keys;
    if (const LeaseId lease = etcd::decode_tail(etcd::tail_of(row)).lease; lease != 0)
      txn.erase(etcd::table::attached, etcd::attached_key(lease, key));
    txn.erase(etcd::table::current, key);
  }
  if (!records.empty()) return false;
  for (const auto& [key, row] : front_of(txn, etcd::table::history)) {
    const etcd::EventView event = etcd::decode_event(row);
    state.bytes -= static_cast<std::int64_t>(etcd::event_overhead + row.size());
    if (etcd::is_landmark(event.deleted, etcd::decode_tail(event.tail).version))
      txn.erase(etcd::table::versions,
                etcd::version_key(etcd::version_prefix(event.key), etcd::history_position(key)));
    txn.erase(etcd::table::history, key);
  }
  return state.bytes <= 0;
}

}  // namespace quorate::shard
