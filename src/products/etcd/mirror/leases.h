// The leases of a mirror's target. They have the ids and TTLs of the source's leases.
//
// None may expire at the target, because that would make a revision that the source does not have. So a
// thread keeps them all alive, and their keys go when the source's history deletes them.
#pragma once

#include <set>
#include <thread>

#include "etcd/mirror/side.h"

namespace quorate::client::mirror {

class Leases {
 public:
  Leases(Side& source, Side& target, const Options& keeper);

  // Grants the lease at the target, if it is not there yet.
  void need(std::int64_t id);
  // Grants the source's leases, and revokes those that the source has ended and that have no keys left.
  void align();
  // Gives every lease its whole TTL, so that none ends earlier than its holder was told.
  void renew();

 private:
  Side& source_;
  Side& target_;
  std::set<std::int64_t> granted_;
  std::jthread keeper_;
};

}  // namespace quorate::client::mirror
