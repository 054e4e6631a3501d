// Offers this replica's state to members that lack it (borrower.h). The fingerprint takes a scan of the whole
// state, so it is made only on demand, a little at a time.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "replica/bft/fingerprint.h"
#include "replica/common.h"
#include "replica/snapshots.h"

namespace quorate::replica {

class Lender {
 public:
  static constexpr TimerId timer{(3ULL << 62U) + 5};

  Lender(Common& common, Snapshots& snapshots) : common_(common), snapshots_(snapshots) {}

  void keep_checkpoint() { checkpoint_ = snapshots_.pin(); }
  void drop_checkpoint() { checkpoint_.reset(); }
  void drop_loans() { loans_.clear(); }
  void on_frame(const Env& env, NodeId from, const AskOffer& frame);
  void work(const Env& env);  // at `timer`
  [[nodiscard]] bool idle() const { return loans_.empty(); }

 private:
  struct Loan {
    std::uint64_t attempt = 0;
    Snapshots::Pinned state;
    Instant begun;
    Instant asked;
    Fingerprint fingerprint = {};
    std::uint8_t table = 0;
    std::unique_ptr<storage::Cursor> cursor = nullptr;

    [[nodiscard]] bool scanned() const { return table == storage::table_count; }
  };
  static void scan(Loan& loan);
  void offer(NodeId to, const Loan& loan);

  Common& common_;
  Snapshots& snapshots_;
  std::optional<Snapshots::Pinned> checkpoint_;  // the latest
  std::map<NodeId, Loan> loans_;
};

}  // namespace quorate::replica
