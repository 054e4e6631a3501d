// A node's pool, kept in step with its ledger.
#pragma once

#include <deque>
#include <set>

#include "ethereum/model/books.h"
#include "ethereum/model/pool.h"

namespace quorate::models::ethereum {

class Intake {
 public:
  explicit Intake(Books& books);
  ~Intake();
  Intake(const Intake&) = delete;
  Intake& operator=(const Intake&) = delete;

  // The ledger must have a genesis. A client that is in doubt sends the same transaction again, so one that
  // is known is not refused.
  struct Verdict {
    Refusal why = Refusal::none;
    bool fresh = false;  // the pool has taken it now
    Transaction transaction = {};
    Account sender = {};
  };
  [[nodiscard]] Verdict admit(const Bytes& raw);
  void follow_head();
  void judged(const Hash& hash, Refusal why);  // in a block; call follow_head() first

  // The last transactions that the pool has taken, numbered from the start of the process.
  [[nodiscard]] std::uint64_t arrivals() const { return arrivals_; }
  [[nodiscard]] std::vector<Hash> arrived_since(std::uint64_t number) const;

  Pool pool;
  // Both may be null, and must not call back.
  Pool::Told on_leaving;
  std::function<void()> on_news;  // the head has moved, or the pool has taken a transaction

 private:
  Books& books_;
  std::set<Address> moving_;  // senders in blocks that are not committed yet
  std::set<Address> moved_;   // and in those that are
  std::deque<Hash> arrived_;
  std::uint64_t arrivals_ = 0;
};

}  // namespace quorate::models::ethereum
