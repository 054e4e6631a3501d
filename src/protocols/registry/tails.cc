#include "registry/tails.h"

#include "replog/hotstuff/tail.h"
#include "replog/pbft/tail.h"

namespace quorate::registry {

std::vector<Entry> voted_tail(const Descriptor& protocol, const Recovered& log,
                              std::span<const std::map<RecordKey, Bytes>> votes) {
  if (protocol.name == "pbft") return pbft::voted_tail(log, votes);
  if (protocol.name == "hotstuff") return hotstuff::voted_tail(log, votes);
  return {};
}

}  // namespace quorate::registry
