// Cheap keys for simulated nodes: a signature is a hash that nobody makes who does not hold the key.
#pragma once

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include <xxhash.h>

#include "core/keyring.h"

namespace quorate::sim {

class Seals final : public Keyring {
 public:
  Seals(std::uint64_t secret, std::vector<NodeId> held) : secret_(secret), held_(std::move(held)) {}

  std::vector<NodeId> held() const override { return held_; }
  Bytes sign(NodeId as, std::string_view text) const override {
    return std::ranges::find(held_, as) == held_.end() ? Bytes() : seal(as, text);
  }
  bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    return signature == seal(by, text);
  }

 private:
  [[nodiscard]] Bytes seal(NodeId as, std::string_view text) const {
    const XXH128_hash_t hash = XXH3_128bits_withSeed(text.data(), text.size(), secret_ + as.value);
    return Bytes::copy(std::to_string(hash.high64) + "." + std::to_string(hash.low64));
  }

  std::uint64_t secret_;
  std::vector<NodeId> held_;
};

}  // namespace quorate::sim
