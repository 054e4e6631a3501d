// The reads of ZooKeeper's tree, and what each must be answered at a zxid, to the byte.
#pragma once

#include <cstdint>
#include <string>

#include "zookeeper/model/znode_model.h"
#include "zookeeper/workload/znode_chronicle.h"

namespace quorate::sim {

struct ZnodeRead {
  models::znode::OpCode type{};
  std::string path;
  bool watch = false;  // only where the read can leave one

  [[nodiscard]] static ZnodeRead draw(Rng& rng, std::uint32_t edition);
  [[nodiscard]] bool of_children() const;
  [[nodiscard]] std::string request() const;
  [[nodiscard]] bool answered_by(const models::znode::Answer& answer, const ZnodeChronicle& chronicle,
                                 std::int64_t session, const znode_access::Identities& identities) const;
};

}  // namespace quorate::sim
