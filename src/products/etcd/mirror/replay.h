// Writes revisions to the target of a mirror: one transaction for each, in order, exactly once.
//
// Many transactions are in flight, and a server may reorder them. So each one compares that the one before it
// has been applied, and that it has not been applied itself. A transaction that fails changes nothing, and is
// sent again.
#pragma once

#include <span>
#include <vector>

#include "etcd/mirror/leases.h"
#include "etcd/mirror/side.h"

namespace quorate::client::mirror {

using Revision = std::vector<mvccpb::Event>;  // never empty

class Replay {
 public:
  Replay(Side& target, Leases& leases, std::int64_t revision)
      : target_(target), leases_(leases), revision_(revision) {}

  void write(std::span<const Revision> revisions);
  [[nodiscard]] std::int64_t revision() const { return revision_; }  // of the target
  // Throws if the target has a revision that the mirror did not make.
  void check() { expect(target_.revision(), revision_); }

 private:
  std::vector<pb::TxnRequest> next_window(std::span<const Revision> revisions);
  void add_operations(std::span<const mvccpb::Event> events, const Revision& all, pb::TxnRequest& txn);
  void send(const std::vector<pb::TxnRequest>& window);
  void expect(std::int64_t found, std::int64_t expected) const;

  Side& target_;
  Leases& leases_;
  std::int64_t revision_;
  std::int64_t unanswered_ = 0;  // the newest revision that a transaction without an answer may still make
  std::size_t window_ = 1;
};

}  // namespace quorate::client::mirror
