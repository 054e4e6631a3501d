#include "sim/ledger/judge.h"

#include <fmt/format.h>

#include "ethereum/ledger/stakes.h"

namespace quorate::sim::chains {

Judge::Judge(Scene& scene) : scene_(scene) {
  for (const auto& [address, account] : scene.charter.genesis.accounts) supply_ = supply_ + account.balance;
  scene.judge = [this](Resident& resident) { look_at(resident); };
}

void Judge::look_at(Resident& resident) {
  const ledger::Executor& books = resident.participant().books();
  if (!books.head() || books.settled() < resident.judged || books.settled() < books.earliest()) return;
  const std::uint64_t reported = books.root().tally.reported;
  if (!reports_.contains(reported)) reports_[reported] = books.report(reported).value();
  // Behind a start or a received state.
  if (resident.judged <= books.earliest()) count_coins(books, books.settled());
  for (std::uint64_t number = std::max(resident.judged, books.earliest()); number <= books.settled();
       ++number) {
    const model::Block block = books.store().block(number).value();
    if (number == final_.size()) audit(books, block);
    if (number >= final_.size() || final_[number] != block.hash)
      return fail("finality", fmt::format("n{} has another block {} than the others",
                                          resident.machine.id().value, number));
  }
  resident.judged = books.settled() + 1;
  if (resident.judged < final_.size() || !resident.serves()) return;
  const std::set<NodeId> producers = resident.participant().standing().producers;
  if (std::exchange(producers_, producers) != producers && books.settled() != 0) ++scene_.result.changes;
}

void Judge::audit(const ledger::Executor& books, const model::Block& block) {
  const std::uint64_t number = block.header.number;
  final_.push_back(block.hash);
  scene_.result.blocks = number;
  scene_.result.transactions += block.transactions;
  for (std::uint64_t index = 0; index < block.transactions; ++index) {
    const model::Transaction transaction = books.store().record({number, index}).transaction;
    if (transaction.nonce != nonces_[transaction.sender]++)
      fail("double spend",
           fmt::format("block {} has the nonce {} out of its turn", number, transaction.nonce));
  }
  count_coins(books, number);
  if (const auto report = books.kept(number, false).block.report) {
    const auto honest = reports_.find(std::exchange(reported_, number));
    if (honest != reports_.end() && honest->second != *report)
      fail("reports", fmt::format("block {} is final with a false report", number));
  }
}

// What is burnt goes to the address 0. Only the cheater may lose a stake.
void Judge::count_coins(const ledger::Executor& books, std::uint64_t number) {
  const model::Store::View state(books.store(), number);
  const model::Word burnt = state.account({}).balance;
  model::Word all = burnt + state.account(ledger::stakes_address()).balance;
  for (const model::Address& each : scene_.addresses) all = all + state.account(each).balance;
  if (all != supply_)
    fail("supply", fmt::format("the coins behind block {} are not those of the genesis", number));
  if (!burnt) return;
  scene_.result.slashed = 1;
  const auto& first = scene_.charter.terms.validators;
  if (first.empty() || burnt != first.at(scene_.addresses[0]) ||
      !ledger::holder_in(state, scene_.addresses[0]).slashed)
    fail("slashing", fmt::format("by block {} another stake than the cheater's is burnt", number));
}

}  // namespace quorate::sim::chains
