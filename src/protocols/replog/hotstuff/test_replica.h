// For tests: one replica by itself, of four, which is handed messages and shows what it does. n1 leads the
// views 1 to 4, n2 those to 8, and so on.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "replog/byzantine/test_replica.h"
#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

namespace rl = byzantine_log;
using byzantine::n1;
using byzantine::n2;
using byzantine::n3;
using byzantine::n4;
inline constexpr Options tight{.turn = 4, .states = {.interval = 8}, .most_values = 4};

inline Notary notary_of(NodeId node, const char* domain = "test", Index begins = {}) {
  return byzantine::test_notary<Notary>(node, {Bytes::literal(domain), begins, Epoch(1), tight.turn});
}

inline hotstuff::Request command(NodeId client, std::uint64_t number, const std::string& text) {
  return byzantine::request_of(notary_of(client), {client, 1, number}, text);
}

inline Certificate certificate(Epoch view, const Digest& block,
                               const std::vector<NodeId>& voters = {n1, n2, n3}) {
  Certificate made{view, block, {}};
  for (const NodeId node : voters) made.votes.push_back({node, notary_of(node).vote(view, block)});
  return made;
}
inline Certificate certificate(const Block& block, const std::vector<NodeId>& voters = {n1, n2, n3}) {
  return certificate(block.view, digest_of(codec::encode(block)), voters);
}
inline const Certificate beginning = notary_of(n1).beginning();

inline Block block_on(const Certificate& parent, Epoch view, std::vector<hotstuff::Request> requests = {}) {
  return {view, parent, std::move(requests)};
}
inline Passage passage(Epoch view, const std::vector<NodeId>& who = {n1, n2, n3}) {
  Passage made{view, {}};
  for (const NodeId node : who) made.signatures.push_back({node, notary_of(node).want(view)});
  return made;
}
inline NewView wish(NodeId node, Epoch view, const Certificate& highest = beginning) {
  return {view, highest, notary_of(node).want(view)};
}

class TestReplica : public byzantine::TestReplica<HotStuff> {
 public:
  explicit TestReplica(NodeId self, Recovered found = {}, Options options = tight)
      : byzantine::TestReplica<HotStuff>(self, std::move(found), options) {}

  // By the leader of its view.
  void propose(const Block& block, const Passage& by = {}) {
    receive(notary_of(n1).leader(block.view), Proposal{codec::encode(block), by});
    sync();
  }
  // For which blocks it voted, since it was last asked to forget.
  std::vector<Digest> votes() {
    std::vector<Digest> all;
    for (const auto& each : sent<Vote>()) all.push_back(each.message.block);
    return all;
  }
};

inline Digest name(const Block& block) { return digest_of(codec::encode(block)); }

}  // namespace quorate::hotstuff
