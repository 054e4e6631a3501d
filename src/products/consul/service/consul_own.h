// What an agent needs of the catalog: its own node, and the way into the log. A server has both at hand. A
// client agent has them through its link to one.
#pragma once

#include "consul/model/catalog.h"
#include "replica/operations.h"

namespace quorate::server {

class OwnEntry {
 public:
  OwnEntry() = default;
  OwnEntry(const OwnEntry&) = delete;
  OwnEntry& operator=(const OwnEntry&) = delete;
  virtual ~OwnEntry() = default;

  [[nodiscard]] virtual const models::consul::Host* own_host() = 0;  // that has this node's name, or null
  virtual void propose(Bytes command, replica::Done done) = 0;
  [[nodiscard]] virtual bool removed() const { return false; }    // for good: it must not join again
  [[nodiscard]] virtual Duration join_ttl() const { return {}; }  // see models::consul::Join
};

}  // namespace quorate::server
