// Times how proposals reach this server's log. The log does not know when a request was made, so a proposal
// is counted when it is applied, with the times that were noted for its write.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "runtime/keyspace.h"
#include "zookeeper/api/counts.h"

namespace quorate::server {

// Both are milliseconds of wall clocks, maybe of two servers. ZooKeeper drops what is negative, too.
void note_latency(Durations& all, std::int64_t from, std::int64_t to);

class ZooProposals final : private runtime::Keyspace::LogWatcher {
 public:
  ZooProposals(runtime::Keyspace& keyspace, api::zookeeper::Arrivals& arrivals);
  ~ZooProposals() override;

  void applying(Index entry);
  void count(std::int64_t asked, bool follows);  // a request of that entry

 private:
  struct Batch {  // one write to the log
    Ticket ticket;
    Index upto;
    std::int64_t received = 0;
    std::optional<std::int64_t> durable = {};
  };
  struct Early {  // a request that the others committed before it was durable here
    Ticket ticket;
    std::int64_t asked = 0;
  };

  void writing(Ticket ticket, const AppendEntries& append) override;
  void durable(Ticket upto) override;

  runtime::Keyspace& keyspace_;
  api::zookeeper::Arrivals& arrivals_;
  std::deque<Batch> batches_;  // not yet applied in full, by index
  std::deque<Early> early_;
};

}  // namespace quorate::server
