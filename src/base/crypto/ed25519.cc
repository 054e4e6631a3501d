#include "crypto/ed25519.h"

#include <algorithm>

#include <openssl/sha.h>

#include "crypto/key.h"

namespace quorate::crypto {
namespace {

class Ed25519Keyring final : public Keyring {
 public:
  Ed25519Keyring(std::map<NodeId, Key> keys, std::vector<NodeId> held)
      : keys_(std::move(keys)), held_(std::move(held)) {
    std::ranges::sort(held_);
  }

  std::vector<NodeId> held() const override { return held_; }

  Bytes sign(NodeId as, std::string_view text) const override {
    if (!std::ranges::binary_search(held_, as)) return {};
    return Bytes::adopt(keys_.at(as).sign(text));
  }

  bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    const auto key = keys_.find(by);
    return key != keys_.end() && key->second.verify(text, signature.view());
  }

 private:
  std::map<NodeId, Key> keys_;
  std::vector<NodeId> held_;
};

}  // namespace

Seed derived_seed(std::uint64_t group, NodeId node) {
  std::array<unsigned char, 16> text{};
  for (unsigned i = 0; i < 8; ++i) {
    text[i] = static_cast<unsigned char>(group >> (8 * i));
    text[8 + i] = static_cast<unsigned char>(node.value >> (8 * i));
  }
  Seed seed{};
  SHA256(text.data(), text.size(), seed.data());
  return seed;
}

std::unique_ptr<Keyring> make_keyring(const std::map<NodeId, Seed>& all, const std::vector<NodeId>& held) {
  std::map<NodeId, Key> keys;
  for (const auto& [node, seed] : all) {
    auto key = Key::from_seed({reinterpret_cast<const char*>(seed.data()), seed.size()});
    if (!key) return nullptr;
    keys.emplace(node, *std::move(key));
  }
  return std::make_unique<Ed25519Keyring>(std::move(keys), held);
}

}  // namespace quorate::crypto
