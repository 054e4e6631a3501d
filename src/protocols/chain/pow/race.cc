#include "chain/pow/race.h"

#include <cmath>
#include <limits>
#include <utility>

#include "chain/pow/pow.h"

namespace quorate::pow {
namespace {

class Racer : public ProofOfWork {
 public:
  // One hash a turn. With the spacing of one round trip, one hash in as many as there are members is a block.
  Racer(const chain::Settings& settings, Race race)
      : ProofOfWork(settings,
                    {.depth = race.confirmations - 1,
                     .spacing = settings.round_trip,
                     .retarget = std::numeric_limits<std::uint64_t>::max(),
                     .hashes = 1},
                    {}),
        race_(race) {}

 protected:
  // Exponential pauses make blocks a Poisson process. All miners together take a turn each 100 ms.
  Duration until_tick(Env& env) override {
    return Duration(static_cast<std::int64_t>(-std::log(1 - env.rng.unit()) * 1e8 / race_.share));
  }
  bool better(const std::string& id) override {
    if (ledger_.find(id)->weight != ledger_.find(ledger_.head())->weight) return ProofOfWork::better(id);
    // The end of a hash serves as a coin: only its beginning must be below the target.
    const auto byte = [&](std::size_t back) { return static_cast<unsigned char>(id[id.size() - back]); };
    return byte(1) * 256 + byte(2) < race_.gamma * 65536;
  }

  Race race_;
};

// Tells nobody of a block until it calls show().
class Hider : public Racer {
 public:
  using Racer::Racer;

 protected:
  const std::vector<NodeId>& audience() const override { return nobody_; }
  void show(std::uint64_t upto, Out& out) {
    while (shown_ < upto) {
      const chain::NewBlock next{ledger_.find(ledger_.at(++shown_))->block};
      for (const NodeId node : settings().members) {
        if (node != settings().self) out.send(node, next);
      }
    }
  }

  std::uint64_t shown_ = 0;  // the others have its chain up to this height

 private:
  std::vector<NodeId> nobody_;
};

class DoubleSpender final : public Hider {
 public:
  DoubleSpender(const chain::Settings& settings, Race race, const chain::Transaction& back)
      : Hider(settings, race) {
    ledger_.submit(back);
  }

 private:
  // The race begins once it has its first block, so that block takes no time.
  Duration until_tick(Env& env) override {
    return std::exchange(begun_, true) ? Hider::until_tick(env) : Duration();
  }
  void tick(Env& env, Out& out) override {
    do {
      Hider::tick(env, out);
    } while (ledger_.height() == 0);
  }
  bool better(const std::string& id) override { return ledger_.find(id)->block.producer == settings().self; }
  void took(const chain::Block& block, Out& out) override {
    if (block.producer != settings().self) theirs_ = block.height;
    if (theirs_ >= race_.confirmations && ledger_.height() > theirs_) show(ledger_.height(), out);
  }

  bool begun_ = false;
  std::uint64_t theirs_ = 0;  // the height of the public chain
};

class SelfishPool final : public Hider {
 public:
  using Hider::Hider;

 private:
  void took(const chain::Block& block, Out& out) override {
    const std::uint64_t own = ledger_.height();
    if (block.producer == settings().self) {
      if (std::exchange(tied_, false)) show(own, out);
    } else if (ledger_.find(ledger_.head())->block.producer != settings().self) {  // the others won
      tied_ = false;
      shown_ = own;
    } else {
      tied_ = own == block.height;
      show(own <= block.height + 1 ? own : block.height, out);
    }
  }

  bool tied_ = false;  // two public chains are equally long, and it hides nothing
};

}  // namespace

std::unique_ptr<chain::Protocol> make_racer(const chain::Settings& settings, Race race) {
  return std::make_unique<Erased<Racer>>(std::in_place, settings, race);
}

std::unique_ptr<chain::Protocol> make_double_spender(const chain::Settings& settings, Race race,
                                                     const chain::Transaction& back) {
  return std::make_unique<Erased<DoubleSpender>>(std::in_place, settings, race, back);
}

std::unique_ptr<chain::Protocol> make_selfish_pool(const chain::Settings& settings, Race race) {
  return std::make_unique<Erased<SelfishPool>>(std::in_place, settings, race);
}

}  // namespace quorate::pow
