// A ledger as its readers see it, whatever orders its blocks: whole blocks that are final.
#pragma once

#include <functional>
#include <optional>

#include "ethereum/model/store.h"

namespace quorate::models::ethereum {

inline constexpr std::size_t most_in_bundle = 1024;            // of the transactions that become one block
inline constexpr std::size_t most_bundle_bytes = 512U << 10U;  // likewise

// For a node's pool. Neither changes what a block becomes, and both may be null.
struct PoolHooks {
  std::function<const Transaction*(const Hash&)> known;  // one whose sender was recovered before
  std::function<void(const Address& sender)> executed;
};

class Books {
 public:
  [[nodiscard]] const std::optional<Block>& head() const {
    return head_;
  }  // nothing: there is no genesis yet
  [[nodiscard]] const Store& store() const { return store_; }
  [[nodiscard]] std::uint64_t chain_id() const { return store_.meta.chain_id; }
  [[nodiscard]] std::uint64_t earliest() const { return store_.meta.earliest; }
  [[nodiscard]] std::optional<Location> find_transaction(const Hash& hash) const {
    const auto at = store_.find_transaction(hash);
    return at && head_ && at->block >= earliest() && at->block <= head_->header.number ? at : std::nullopt;
  }

  PoolHooks pool;
  // The head may have moved; `anew`: to a received state. It must not call the keyspace.
  std::function<void(bool anew)> on_change;

 protected:
  Store store_;
  std::optional<Block> head_;
};

}  // namespace quorate::models::ethereum
