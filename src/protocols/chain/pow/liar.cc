// A miner that builds a chain in secret, to spend a coin twice.
#include <algorithm>
#include <utility>

#include "chain/pow/pow.h"

namespace quorate::pow {
namespace {

class SecretMiner final : public ProofOfWork {
 public:
  SecretMiner(const chain::Settings& settings, Options options, const Recovered& recovered)
      : ProofOfWork(settings, options, recovered), friends_(settings.keys->held()) {}

 private:
  bool better(const std::string& id) override {
    const auto* known = ledger_.find(id);
    if (shown_ || std::ranges::find(friends_, known->block.producer) != friends_.end())
      return ProofOfWork::better(id);
    if (known->weight > theirs_.weight) theirs_ = {known->weight, known->block.height};
    return false;
  }
  void tick(Env& env, Out& out) override {
    if (!std::exchange(paid_, true)) pay(out);
    const std::uint64_t own = ledger_.find(ledger_.head())->weight;
    if (!shown_ && theirs_.height > depth() + 1 && own > theirs_.weight) {
      shown_ = true;
      to_all(hello(ledger_.head()), out);
    }
    ProofOfWork::tick(env, out);
  }
  // The public chain pays a merchant. The secret one gives the same coin back.
  void pay(Out& out) {
    const Bytes coin = Bytes::copy("genesis/cheat");
    ledger_.submit({coin, Bytes::copy("back")});
    for (const NodeId node : settings().members) {
      if (std::ranges::find(friends_, node) == friends_.end())
        out.send(node, chain::NewTransaction{{coin, Bytes::copy("merchant")}});
    }
  }
  const std::vector<NodeId>& audience() const override { return shown_ ? settings().members : friends_; }

  struct End {
    std::uint64_t weight = 0;
    std::uint64_t height = 0;
  };
  std::vector<NodeId> friends_;
  End theirs_;
  bool paid_ = false;
  bool shown_ = false;
};

}  // namespace

std::unique_ptr<chain::Protocol> make_secret_miner(const chain::Settings& settings, Recovered recovered) {
  return std::make_unique<Erased<SecretMiner>>(std::in_place, settings, options_of(settings), recovered);
}

}  // namespace quorate::pow
