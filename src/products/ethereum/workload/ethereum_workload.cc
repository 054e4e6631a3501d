#include "ethereum/workload/ethereum_workload.h"

#include "ethereum/model/ethereum_model.h"
#include "ethereum/model/evm/instructions.h"
#include "ethereum/workload/ethereum_payers.h"

namespace quorate::sim {
namespace {

namespace ledger = models::ethereum;

ledger::Address registers_address() { return ledger::Address::of("registers"); }
ledger::Hash slot_of_register(const std::string& key) { return ledger::keccak(key); }

// No service runs in the simulator, so the first command brings the genesis with it.
class FoundedLedger final : public ledger::EthereumModel {
 public:
  explicit FoundedLedger(Bytes genesis) : genesis_(std::move(genesis)) {}
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& pace) override {
    models::Pace unlimited;
    if (!store().last) (void)EthereumModel::begin_at({}, genesis_, txn, unlimited);
    return EthereumModel::begin_at(place, command, txn, pace);
  }

 private:
  Bytes genesis_;
};

class EthereumWorkload final : public WorkloadModel {
 public:
  EthereumWorkload() {
    using namespace ledger::op;
    ledger::Genesis genesis = payers_genesis();
    // It stores the second word of its input under the first.
    const std::uint8_t code[] = {PUSH1, 32, CALLDATALOAD, PUSH0, CALLDATALOAD, SSTORE};
    genesis.accounts[registers_address()].code.assign(std::begin(code), std::end(code));
    genesis_ = genesis_command(genesis);
  }

  [[nodiscard]] std::unique_ptr<models::Model> create() const override {
    return std::make_unique<FoundedLedger>(genesis_);
  }
  [[nodiscard]] bool appends() const override { return false; }
  [[nodiscard]] bool compares() const override { return false; }
  [[nodiscard]] std::unique_ptr<Companion> companion(Stage& stage, Rng rng,
                                                     std::function<Node*(Rng&)> pick) const override {
    return make_payers(stage, rng, std::move(pick));
  }

  // Each write has a sender of its own, so its nonce is right wherever it comes to stand. The id follows the
  // two words.
  [[nodiscard]] Bytes command(const check::Operation& op, std::uint64_t id) const override {
    const ledger::Hash number = ledger::Hash::of(ledger::Word(id));
    std::string data(slot_of_register(op.key).view());
    data.append(ledger::Hash::of(op.argument).view()).append(number.view());
    const ledger::Transaction transaction{
        .chain_id = 1337, .gas = 100'000, .to = registers_address(), .data = Bytes::adopt(std::move(data))};
    return ledger::Bundle{0,
                          {signed_by(*ledger::SecretKey::of(ledger::keccak(number.view())), transaction).raw}}
        .command();
  }
  void result(const Bytes& result, check::Operation& op) const override {
    op.succeeded = result.size() == 1 && result.view()[0] == 0;
  }
  [[nodiscard]] std::uint64_t id_of(const Bytes& command) const override {
    const auto bundle = ledger::Bundle::of(command);
    if (!bundle || bundle->transactions.empty()) return 0;
    const auto transaction = ledger::decode_transaction(bundle->transactions.front());
    return transaction ? ledger::word_at(transaction->data.view(), 64).low() : 0;
  }

  [[nodiscard]] Bytes query(const check::Operation& op) const override {
    return Bytes::copy(std::string(registers_address().view()).append(slot_of_register(op.key).view()));
  }
  void answer(const Bytes& answer, check::Operation& op) const override {
    op.observed.reset();
    if (const ledger::Word value = ledger::Word::of(answer.view())) op.observed = value.trimmed();
  }

 private:
  Bytes genesis_;
};

}  // namespace

std::unique_ptr<WorkloadModel> make_ethereum_workload() { return std::make_unique<EthereumWorkload>(); }

}  // namespace quorate::sim
