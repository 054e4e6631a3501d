#include "cluster/copy.h"

#include <utility>

namespace quorate::cluster {

std::expected<Atlas, std::string> read_copy(const std::map<RecordKey, Bytes>& records) {
  Atlas atlas;
  for (const auto& [key, value] : records) {
    if (!atlas.load(key, value))
      return std::unexpected("the pool's record '" + key +
                             "' can not be read: run the release that wrote it");
  }
  return atlas;
}

void Copy::offer(Delta delta) {
  if (writing_ || !site_->atlas.follows(delta)) return;
  std::vector<Write> writes;
  site_->atlas.store(delta, [&](const std::string& key, Bytes value) {
    writes.emplace_back(PutRecord{key, std::move(value)});
  });
  writing_ = std::move(delta);
  site_->node.persist(site_->id, ++ticket_, std::move(writes));
}

// Every frame tells a version, so a node that lags hears of it many times before the answer is there.
void Copy::heard(NodeId from, Version version) {
  constexpr Duration between_questions = 100ms;
  if (version <= site_->atlas.version()) return;
  ahead_ = from;
  newest_ = version;
  if (writing_ || site_->now() < asked_at_ + between_questions) return;
  asked_at_ = site_->now();
  site_->send(from, Since{site_->atlas.version()});
}

std::optional<Version> Copy::persisted(Ticket upto) {
  if (!writing_ || upto < ticket_) return std::nullopt;
  const Version before = site_->atlas.version();
  site_->node.lanes().gather();
  site_->atlas.take(*std::exchange(writing_, std::nullopt));
  asked_at_ = Instant::min();
  heard(ahead_, newest_);
  return before;
}

}  // namespace quorate::cluster
