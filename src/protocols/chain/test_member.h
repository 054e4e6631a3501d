// For tests: one member of a chain with signed blocks, driven by hand.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "chain/follower.h"
#include "crypto/ed25519.h"

namespace quorate::chain::test {

// Node i + 1 has stakes[i]. The member holds all keys, so a test can sign for any node.
inline Settings settings_of(std::uint64_t self, const std::vector<std::uint64_t>& stakes) {
  Settings settings{.self = NodeId(self), .members = {}, .stakes = {}};
  std::map<NodeId, crypto::Seed> seeds;
  for (const std::uint64_t stake : stakes) {
    const NodeId node = settings.members.emplace_back(settings.members.size() + 1);
    settings.stakes[node] = stake;
    seeds[node] = crypto::derived_seed(1, node);
  }
  settings.keys = crypto::make_keyring(seeds, settings.members);
  return settings;
}

template <class Chain>
class Member : public Chain {
 public:
  using Chain::Chain;
  using Chain::finalised;
  using Chain::seal;

  void hear(Follower::Message message) {
    this->step(env, Receive<Follower::Message>{NodeId(2), std::move(message)}, out);
  }
  [[nodiscard]] const Ledger& ledger() const { return this->ledger_; }
  [[nodiscard]] const Ledger::Known& head() const { return *ledger().find(ledger().head()); }
  [[nodiscard]] Block block_of(NodeId producer, std::uint64_t slot) const {
    Block block = this->next_block(slot * 40);  // four round trips
    block.producer = producer;
    return block;
  }
  [[nodiscard]] bool follows(const Block& block) {
    hear(NewBlock{block});
    return ledger().head() == id_of(block);
  }

  Rng rng{1};
  Env env{Instant(1h), rng};
  Follower::Out out;
};

}  // namespace quorate::chain::test
