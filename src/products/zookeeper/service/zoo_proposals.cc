#include "zookeeper/service/zoo_proposals.h"

#include "zookeeper/api/port.h"

namespace quorate::server {

void note_latency(Durations& all, std::int64_t from, std::int64_t to) {
  constexpr double hair = 1e-12;  // Durations takes a greatest time of 0 for none
  if (from >= 0 && to >= from) all.note(static_cast<double>(to - from) / 1e3 + hair);
}

ZooProposals::ZooProposals(runtime::Keyspace& keyspace, api::zookeeper::Arrivals& arrivals)
    : keyspace_(keyspace), arrivals_(arrivals) {
  keyspace_.watch_log(this);
}

ZooProposals::~ZooProposals() { keyspace_.watch_log(nullptr); }

void ZooProposals::writing(Ticket ticket, const AppendEntries& append) {
  if (append.entries.empty()) return;
  // A new leader may replace the end of the log.
  while (!batches_.empty() && batches_.back().upto >= append.entries.front().index) batches_.pop_back();
  batches_.push_back({ticket, append.entries.back().index, api::zookeeper::wall_clock()});
}

void ZooProposals::durable(Ticket upto) {
  const std::int64_t now = api::zookeeper::wall_clock();
  for (auto batch = batches_.rbegin(); batch != batches_.rend() && !batch->durable; ++batch) {
    if (batch->ticket <= upto) batch->durable = now;
  }
  for (; !early_.empty() && early_.front().ticket <= upto; early_.pop_front())
    note_latency(arrivals_.logged, early_.front().asked, now);
}

void ZooProposals::applying(Index entry) {
  while (!batches_.empty() && batches_.front().upto < entry) batches_.pop_front();
}

void ZooProposals::count(std::int64_t asked, bool follows) {
  if (follows) ++arrivals_.proposals;
  if (batches_.empty()) return;
  const Batch& batch = batches_.front();
  if (follows) note_latency(arrivals_.received, asked, batch.received);
  if (batch.durable) return note_latency(arrivals_.logged, asked, *batch.durable);
  early_.push_back({batch.ticket, asked});
}

}  // namespace quorate::server
