// The keys of a run's nodes. Each holds its own; traitors hold those of all of them, and so know each other.
// In every eighth run they are real ones, by Ed25519. In the others a signature is a hash that nobody makes
// who does not hold the key: that is most of the work saved.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "core/keyring.h"

namespace quorate::sim::arena {

class Keys {
 public:
  Keys() = default;
  Keys(std::uint64_t group, const std::vector<bool>& traitors);

  // Null without any: of protocols that do not sign.
  [[nodiscard]] std::shared_ptr<const Keyring> of(std::uint32_t node) const {
    return rings_.empty() ? nullptr : rings_[node];
  }

 private:
  std::vector<std::shared_ptr<const Keyring>> rings_;
};

}  // namespace quorate::sim::arena
