#include "etcd/proxy/client/watch_tally.h"

#include <algorithm>
#include <utility>

#include "etcd/model/wire.h"

namespace quorate::proxy {

template <class Says>
bool WatchTally::witnessed(Says says) const {
  return std::cmp_greater_equal(std::ranges::count_if(feeds_, says), witnesses_);
}

void WatchTally::hear(std::size_t node, const etcdserverpb::WatchResponse& response) {
  Feed& feed = feeds_[node];
  if (response.canceled()) {
    feed.end = End{response.compact_revision(), response.cancel_reason()};
    feed.compacted = std::max(feed.compacted, response.compact_revision());
  } else if (response.created()) {
    feed.created = true;
    feed.end.reset();
  } else if (response.events().empty()) {
    feed.through = response.header().revision();
    feed.reminded = feed.reminded || response.watch_id() != -1;
  }
  for (const auto& event : response.events()) {
    const std::int64_t number = event.kv().mod_revision();
    if (number <= through_) continue;
    if (feed.waiting.empty() || feed.waiting.back().number != number) feed.waiting.push_back({number});
    std::string& events = feed.waiting.back().events;
    feed.bytes -= events.size();
    models::etcd::wire::append_message(events, etcdserverpb::WatchResponse::kEventsFieldNumber,
                                       event.SerializeAsString());
    feed.bytes += events.size();
  }
  advance(through_);
}

// A node reports no progress for a watch that starts in its future. So a stream starts one revision early.
std::optional<std::int64_t> WatchTally::resume_at(std::size_t node) const {
  if (!feeds_[node].waiting.empty()) return std::nullopt;
  return feeds_[node].compacted > through_ ? through_ + 1 : std::max<std::int64_t>(through_, 1);
}

bool WatchTally::created() const {
  return witnessed([](const Feed& feed) { return feed.created; });
}

// Goes on past the revisions in which f + 1 nodes have seen no event.
void WatchTally::advance(std::int64_t to) {
  do {
    through_ = to;
    std::vector<std::int64_t> quiet;
    for (Feed& feed : feeds_) {
      for (; !feed.waiting.empty() && feed.waiting.front().number <= through_; feed.waiting.pop_front())
        feed.bytes -= feed.waiting.front().events.size();
      quiet.push_back(feed.waiting.empty() ? feed.through : feed.waiting.front().number - 1);
    }
    std::ranges::sort(quiet, std::greater());
    to = quiet[witnesses_ - 1];
  } while (to > through_);
}

std::optional<WatchTally::Revision> WatchTally::take(std::int64_t limit) {
  for (const Feed& feed : feeds_) {
    if (feed.waiting.empty() || feed.waiting.front().number > limit) continue;
    const Revision& next = feed.waiting.front();
    if (!witnessed(
            [&](const Feed& other) { return !other.waiting.empty() && other.waiting.front() == next; }))
      continue;
    Revision agreed = next;
    advance(agreed.number);
    return agreed;
  }
  return std::nullopt;
}

bool WatchTally::take_reminder() {
  if (!witnessed([](const Feed& feed) { return feed.reminded; })) return false;
  for (Feed& feed : feeds_) feed.reminded = false;
  return true;
}

std::optional<WatchTally::End> WatchTally::end() const {
  for (const Feed& feed : feeds_) {
    if (!feed.end) continue;
    // A compaction does not matter to a watch that has passed it.
    if (feed.end->compact_revision != 0 && feed.end->compact_revision <= through_ + 1) continue;
    if (witnessed([&](const Feed& other) { return other.waiting.empty() && other.end == feed.end; }))
      return feed.end;
  }
  return std::nullopt;
}

}  // namespace quorate::proxy
