// A chain of SHA-256 over the rows of a state, in order. A model's own digest is kept up to date cheaply and
// finds damage, but a liar can make other rows with the same one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "crypto/sha256.h"

namespace quorate::replica {

class Fingerprint {
 public:
  void add(std::uint8_t table, std::string_view key, std::string_view value) {
    const std::size_t before = block_.size();
    block_.push_back(static_cast<char>(table));
    for (const std::string_view part : {key, value})
      block_.append(std::to_string(part.size())).append(":").append(part);
    bytes_ += block_.size() - before;
    if (block_.size() >= block_bytes) block_.replace(0, block_.size(), digest());
  }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }
  [[nodiscard]] std::string digest() const { return crypto::sha256(block_); }

 private:
  static constexpr std::size_t block_bytes = 64U << 10U;
  std::string block_ = std::string(32, '\0');  // begins with the digest of the block before
  std::uint64_t bytes_ = 0;
};

}  // namespace quorate::replica
