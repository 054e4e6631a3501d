#include "ethereum/workload/ethereum_payers.h"

#include <algorithm>
#include <array>
#include <deque>

#include <fmt/format.h>

#include "ethereum/model/ethereum_model.h"
#include "sim/kernel/draw.h"
#include "sim/world/node.h"
#include "sim/world/stage.h"

namespace quorate::sim {
namespace {

namespace ledger = models::ethereum;

constexpr std::size_t payer_count = 4;
constexpr std::uint64_t coins_of_a_payer = 1'000'000;
constexpr std::uint64_t gas_of_a_payment = 21'000;

class Payers final : public Companion {
 public:
  Payers(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick) : stage_(&stage), pick_(std::move(pick)) {
    for (auto count = rng.between(2, 4); count != 0; --count) clients_.push_back({rng.fork()});
    for (const auto& key : keys_) addresses_.push_back(key.address());
    books_.emplace_back().fill({coins_of_a_payer, 0});
  }

  void begin() override {
    for (std::uint32_t i = 0; i < clients_.size(); ++i)
      stage_->queue.push(stage_->now, {EventKind::companion, 0, 0, i, {}});
  }
  void stop() override { stopped_ = true; }
  [[nodiscard]] bool idle() const override { return std::ranges::none_of(clients_, &Client::waits); }
  void half_done(Node& node) override { audit(node); }
  void final_checks() override {
    if (Node* node = pick_(clients_.front().rng); node != nullptr && node->up() && !node->halted())
      audit(*node);
  }

  void wake(std::uint32_t number) override {
    if (stopped_) return;
    Client& client = clients_[number];
    stage_->queue.push(stage_->now + exponential(client.rng, 60ms), {EventKind::companion, 0, 0, number, {}});
    Node* node = pick_(client.rng);
    if (node == nullptr || !node->up() || node->halted() || node->paused()) return;
    const Books& seen = audit(*node);
    if (client.waits) return;
    client.waits = true;
    const Bytes command = draw(client.rng, seen).command();
    node->keyspace().propose(command, [this, &client, command](const replica::Outcome<Bytes>& outcome) {
      client.waits = false;
      if (outcome) answered(command, *outcome);
    });
    if (!node->up()) return;
    node->gather();
    node->settle();
  }

  void committed(const replica::Command& command, Index) override {
    const auto bundle = ledger::Bundle::of(command.body);
    if (!bundle) return;
    Books books = books_.back();
    std::string executed;
    for (const Bytes& raw : bundle->transactions) {
      const auto payment = payments_.find(raw);
      const bool of_register = payment == payments_.end();  // always valid, and it moves no coin
      executed.push_back(of_register || book(books, payment->second) ? 'y' : 'n');
    }
    if (executed.contains('y')) books_.push_back(books);
    results_[command.body] = executed;
  }

  void answered(const Bytes& command, const Bytes& result) override {
    std::string executed;
    for (const char each : result.view()) executed.push_back(each == 0 ? 'y' : 'n');
    if (executed != results_[command])
      fail("spent once",
           fmt::format("a bundle was executed as '{}', and the books say '{}'", executed, results_[command]));
  }

 private:
  struct Holding {
    std::uint64_t coins = 0;
    std::uint64_t nonce = 0;
  };
  using Books = std::array<Holding, payer_count>;  // the first payer is also the coinbase
  struct Payment {
    std::size_t from = 0;
    std::size_t to = 0;
    std::uint64_t nonce = 0;
    std::uint64_t coins = 0;
    std::uint64_t price = 0;
    bool sound = true;
  };
  struct Client {
    Rng rng;
    bool waits = false;
  };

  void fail(const char* property, std::string what) { stage_->checks.fail(property, std::move(what)); }

  static bool book(Books& books, const Payment& payment) {
    Holding& payer = books[payment.from];
    const std::uint64_t fee = gas_of_a_payment * payment.price;
    if (!payment.sound || payment.nonce != payer.nonce || payment.coins + fee > payer.coins) return false;
    ++payer.nonce;
    payer.coins -= payment.coins + fee;
    books[payment.to].coins += payment.coins;
    books[0].coins += fee;
    return true;
  }

  // At the node's latest block and at an earlier one. It gives the books of the latest.
  const Books& audit(Node& node) {
    const auto& model = static_cast<const ledger::EthereumModel&>(node.replica().model());
    if (!model.head()) return books_.front();
    const std::uint64_t head = model.head()->header.number;
    if (head >= books_.size()) {
      fail("spent once",
           fmt::format("node {} has block {}, and the books end in front of it", node.id().value, head));
      return books_.front();
    }
    if (hashes_.emplace(head, model.head()->hash).first->second != model.head()->hash)
      fail("final", fmt::format("node {} has another block {} than was seen before", node.id().value, head));
    for (const std::uint64_t number : {head, head / 2}) {
      const ledger::Store::View state(model.store(), number);
      ledger::Word supply;
      bool as_booked = true;
      for (std::size_t i = 0; i < payer_count; ++i) {
        const ledger::Account account = state.account(addresses_[i]);
        supply = supply + account.balance;
        as_booked = as_booked && account.balance == books_[number][i].coins &&
                    account.nonce == books_[number][i].nonce;
      }
      if (supply != payer_count * coins_of_a_payer)
        fail("supply",
             fmt::format("node {} has {} coins in block {}", node.id().value, supply.low(), number));
      if (!as_booked)
        fail("spent once",
             fmt::format("node {} differs from the books in block {}", node.id().value, number));
    }
    return books_[head];
  }

  ledger::Bundle draw(Rng& rng, const Books& seen) {
    ledger::Bundle bundle{++bundles_};  // so no two commands are the same
    for (auto count = rng.between(1, 3); count != 0; --count) {
      if (!sent_.empty() && rng.chance(0.2)) {
        bundle.transactions.push_back(sent_[rng.below(sent_.size())]);
        continue;
      }
      Payment payment{rng.below(payer_count), rng.below(payer_count)};
      payment.nonce = seen[payment.from].nonce + (rng.chance(0.2) ? 1 : 0);
      payment.coins = rng.below(1 + seen[payment.from].coins * 5 / 4);
      payment.price = rng.below(3);
      const bool foreign = rng.chance(0.05), cut = rng.chance(0.05);
      payment.sound = !foreign && !cut;
      const ledger::Transaction transaction{.type = static_cast<std::uint8_t>(rng.below(3)),
                                            .chain_id = foreign ? 1U : 1337U,
                                            .nonce = payment.nonce,
                                            .tip = payment.price,
                                            .fee_cap = payment.price,
                                            .gas = gas_of_a_payment,
                                            .to = addresses_[payment.to],
                                            .value = payment.coins};
      const Bytes raw = signed_by(keys_[payment.from], transaction).raw.slice(0, cut ? 40 : SIZE_MAX);
      payments_[raw] = payment;
      sent_.push_back(raw);
      bundle.transactions.push_back(raw);
    }
    return bundle;
  }

  Stage* stage_;
  std::function<Node*(Rng&)> pick_;
  const std::vector<ledger::SecretKey> keys_ = ledger::development_keys();
  std::vector<ledger::Address> addresses_;
  std::deque<Client> clients_;
  std::map<Bytes, Payment> payments_;
  std::vector<Bytes> sent_;
  std::deque<Books> books_;  // behind each block
  std::map<Bytes, std::string> results_;
  std::map<std::uint64_t, ledger::Hash> hashes_;
  std::uint64_t bundles_ = 0;
  bool stopped_ = false;
};

}  // namespace

models::ethereum::Genesis payers_genesis() {
  ledger::Genesis genesis = ledger::development_genesis();
  genesis.header.base_fee = 0;
  genesis.header.coinbase = ledger::development_keys().front().address();
  for (auto& each : genesis.accounts) each.second.balance = coins_of_a_payer;
  return genesis;
}

std::unique_ptr<Companion> make_payers(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick) {
  return std::make_unique<Payers>(stage, rng, std::move(pick));
}

}  // namespace quorate::sim
