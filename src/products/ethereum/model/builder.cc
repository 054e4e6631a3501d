#include "ethereum/model/builder.h"

#include <set>

#include "ethereum/model/execution.h"

namespace quorate::models::ethereum {
namespace {

constexpr std::size_t units_of_a_signature = 60;

class Builder {
 public:
  Builder(Store& store, const Header& header, const PoolHooks& hooks, Pace& pace)
      : store_(store),
        hooks_(hooks),
        pace_(pace),
        header_(header),
        state_(store, header.number),
        machine_(header.environment(store.meta.chain_id), pace) {}

  // The cheap checks come first: garbage should cost little.
  std::expected<Transaction, Refusal> admit(const Bytes& raw) {
    pace_.spend(Pace::of_a_command + raw.size() / 128);
    auto transaction = decode_transaction(raw);
    if (!transaction) return transaction;
    if (const Refusal why = check(*transaction, machine_.environment); why != Refusal::none)
      return std::unexpected(why);
    if (transaction->gas > header_.gas_limit - header_.gas_used) return std::unexpected(Refusal::block_full);
    const Transaction* known = hooks_.known ? hooks_.known(transaction->hash) : nullptr;
    const auto sender = known != nullptr ? known->sender : sender_of(*transaction);
    pace_.spend(known != nullptr ? 0 : units_of_a_signature);
    if (!sender) return std::unexpected(Refusal::bad_signature);
    transaction->sender = *sender;
    if (const Refusal why = check(*transaction, state_.account(*sender)); why != Refusal::none)
      return std::unexpected(why);
    return transaction;
  }

  Stepwise<bool> include(Transaction transaction) {
    World world(state_);
    const Execution done = co_await execute(machine_, world, transaction);
    header_.state_root = co_await store_.commit(world, header_.state_root, pace_);
    header_.gas_used += done.gas_used;
    Record record;
    record.transaction = std::move(transaction);
    record.success = done.halt == Halt::success;
    record.gas_used = done.gas_used;
    record.cumulative_gas = header_.gas_used;
    record.first_log = logs_;
    record.logs = std::move(world.logs);
    std::set<std::optional<Address>> emitters;
    for (const Log& log : record.logs) {
      add_to(record.bloom, log);
      emitters.emplace(log.address);
      pace_.spend(1 + log.topics.size());
      co_await Pause(pace_);
    }
    if (!emitters.empty()) emitters.emplace();
    for (const auto& emitter : emitters) logged_[emitter].number(transactions_.size());
    keep(record);
    co_return true;
  }

  Stepwise<bool> seal(bool even_empty) {
    if (transactions_.empty() && !even_empty) co_return false;
    for (const auto& [emitter, indexes] : logged_) {
      store_.add_logs(emitter, indexes);
      pace_.spend(1);
      co_await Pause(pace_);
    }
    header_.transactions_root = list_root(transactions_);
    pace_.spend(2 * transactions_.size());
    co_await Pause(pace_);
    header_.receipts_root = list_root(receipts_);
    pace_.spend(3 * transactions_.size() + 20);
    store_.add_block(Block::sealed(header_, transactions_.size(), body_));
    co_return true;
  }

 private:
  void keep(const Record& record) {
    const Transaction& transaction = record.transaction;
    store_.add_record(transactions_.size(), record);
    transactions_.push_back(transaction.raw.str());
    receipts_.push_back(record.receipt());
    body_ += transaction.type == 0 ? transaction.raw.size() : rlp::size_with_head(transaction.raw.size());
    logs_ += record.logs.size();
    for (std::size_t i = 0; i < Bloom::size && !record.logs.empty(); ++i)
      header_.bloom.bytes[i] = static_cast<char>(header_.bloom.bytes[i] | record.bloom.bytes[i]);
    pace_.spend(2 * Pace::of_a_command + Pace::of_a_row(receipts_.back().size()));
    if (hooks_.executed) hooks_.executed(transaction.sender);
  }

  Store& store_;
  const PoolHooks& hooks_;
  Pace& pace_;
  Header header_;
  Store::View state_;  // with what this block has written so far
  Machine machine_;
  std::vector<std::string> transactions_;
  std::vector<std::string> receipts_;
  std::map<std::optional<Address>, rlp::Writer> logged_;  // the indexes of transactions; nothing: anybody's
  std::uint64_t logs_ = 0;
  std::size_t body_ = 0;
};

}  // namespace

Stepwise<bool> found(Store& store, Genesis genesis, Pace& pace) {
  const Store::View nothing(store, 0);
  Header& header = genesis.header;
  header.state_root = Hash();
  for (const auto& [address, given] : genesis.accounts) {
    World world(nothing);
    World::Entry& entry = world.entry(address);
    world.set(entry.now.balance, given.balance);
    world.set(entry.now.nonce, given.nonce);
    world.deploy(entry, given.code);
    world.raise(entry.created);
    for (const auto& [key, value] : given.storage) world.set(world.slot(entry, key).now, value);
    header.state_root = co_await store.commit(world, header.state_root, pace);
  }
  header.transactions_root = header.receipts_root = list_root({});
  store.meta.chain_id = genesis.chain_id;
  store.add_block(Block::sealed(header, 0, 0));
  co_return true;
}

Stepwise<std::vector<Refusal>> append_block(Store& store, Header header, std::vector<Bytes> transactions,
                                            const PoolHooks& hooks, Pace& pace, bool even_empty) {
  Builder builder(store, header, hooks, pace);
  std::vector<Refusal> verdicts;
  for (const Bytes& raw : transactions) {
    auto transaction = builder.admit(raw);
    verdicts.push_back(transaction ? Refusal::none : transaction.error());
    if (transaction) co_await builder.include(std::move(*transaction));
    co_await Pause(pace);
  }
  co_await builder.seal(even_empty);
  co_return verdicts;
}

}  // namespace quorate::models::ethereum
