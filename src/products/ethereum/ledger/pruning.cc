// What goes when a block is older than a node keeps: its transactions, receipts and logs, and the values that
// it has replaced. The chain's header stays, so that other nodes can check a state by it.
#include "ethereum/ledger/executor.h"

namespace quorate::ledger {

Stepwise<bool> Executor::prune() {
  constexpr std::uint64_t most_spared = 100'000;  // or a node that keeps asking could fill the disk
  constexpr int most_at_once = 4;
  namespace table = model::table;
  const std::uint64_t keep = setup_.keep_blocks + (spares ? most_spared : 0);
  for (int i = 0; i < most_at_once && setup_.keep_blocks != 0 && earliest() + keep <= settled(); ++i) {
    const std::uint64_t number = store_.meta.earliest++;  // readers look at that behind each pause
    const std::string suffix = model::sortable(number);
    const std::uint64_t transactions = store_.block(number).value_or(model::Block()).transactions;
    for (model::Location at{number, 0}; at.index < transactions; ++at.index) {
      const model::Record record = store_.record(at);
      draft_.erase(table::chain, record_key(at));
      draft_.erase(table::index, record_key(record.transaction.hash));
      for (const model::Log& log : record.logs)
        draft_.erase(table::index, model::logs_prefix(log.address) + suffix);
      if (!record.logs.empty()) draft_.erase(table::index, model::logs_prefix({}) + suffix);
      pace_.spend(10 + record.logs.size());
      co_await models::Pause(pace_);
    }
    const auto changed = own_value<std::vector<std::string>>(draft_, key::changed(number));
    for (const std::string& each : changed) {
      draft_.erase(table::past, each + suffix);
      pace_.spend(1);
      co_await models::Pause(pace_);
    }
    draft_.erase(own_table, key::changed(number));
    draft_.erase(own_table, key::body(number));
    if (const auto far = number < blocks_in_reach ? std::nullopt : store_.block(number - blocks_in_reach)) {
      draft_.erase(table::chain, model::block_key(far->header.number));
      draft_.erase(table::index, block_key(far->hash));
    }
  }
  co_return true;
}

}  // namespace quorate::ledger
