// For tests: signatures that are quick to make. Nobody forges one without its key either.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/keyring.h"
#include "crypto/sha256.h"

namespace quorate::byzantine {

class TestKeys final : public Keyring {
 public:
  explicit TestKeys(std::vector<NodeId> held) : held_(std::move(held)) {}
  std::vector<NodeId> held() const override { return held_; }
  Bytes sign(NodeId as, std::string_view text) const override {
    return std::ranges::find(held_, as) == held_.end() ? Bytes() : seal(as, text);
  }
  bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    return signature == seal(by, text);
  }

 private:
  static Bytes seal(NodeId as, std::string_view text) {
    return Bytes::copy(crypto::sha256("key " + to_string(as) + std::string(text)).substr(0, 16));
  }
  std::vector<NodeId> held_;
};

}  // namespace quorate::byzantine
