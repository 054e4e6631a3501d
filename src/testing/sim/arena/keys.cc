#include "sim/arena/keys.h"

#include <set>
#include <string>
#include <tuple>
#include <utility>

#include "crypto/ed25519.h"
#include "sim/world/seals.h"

namespace quorate::sim::arena {
namespace {

// All nodes of a run verify the same signatures, which took most of its time. They share the good ones.
class VerifiedOnce final : public Keyring {
 public:
  using Good = std::set<std::tuple<NodeId, Bytes, std::string>>;
  VerifiedOnce(std::unique_ptr<Keyring> keys, std::shared_ptr<Good> good)
      : keys_(std::move(keys)), good_(std::move(good)) {}

  std::vector<NodeId> held() const override { return keys_->held(); }
  Bytes sign(NodeId as, std::string_view text) const override { return keys_->sign(as, text); }
  bool verify(NodeId by, std::string_view text, const Bytes& signature) const override {
    Good::value_type claim(by, signature, text);
    if (good_->contains(claim)) return true;
    if (!keys_->verify(by, text, signature)) return false;
    good_->insert(std::move(claim));
    return true;
  }

 private:
  std::unique_ptr<Keyring> keys_;
  std::shared_ptr<Good> good_;
};

}  // namespace

Keys::Keys(std::uint64_t group, const std::vector<bool>& traitors) {
  const bool real = group % 8 == 0;
  std::map<NodeId, crypto::Seed> seeds;
  std::vector<NodeId> liars;
  for (std::uint32_t i = 0; i < traitors.size(); ++i) {
    const NodeId node(i + 1);
    if (real) seeds[node] = crypto::derived_seed(group, node);
    if (traitors[i]) liars.push_back(node);
  }
  const auto good = std::make_shared<VerifiedOnce::Good>();
  const auto ring = [&](const std::vector<NodeId>& held) -> std::shared_ptr<const Keyring> {
    if (real) return std::make_shared<VerifiedOnce>(crypto::make_keyring(seeds, held), good);
    return std::make_shared<Seals>(group, held);
  };
  const std::shared_ptr<const Keyring> shared = liars.empty() ? nullptr : ring(liars);
  for (std::uint32_t i = 0; i < traitors.size(); ++i)
    rings_.push_back(traitors[i] ? shared : ring({NodeId(i + 1)}));
}

}  // namespace quorate::sim::arena
