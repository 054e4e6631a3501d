// Executes the final blocks of a chain. Each becomes the Ethereum block of the same number, which readers see
// once it is durable. Nothing here is ever undone.
#pragma once

#include <expected>
#include <optional>
#include <vector>

#include "chain/ledger.h"
#include "ethereum/ledger/charter.h"
#include "ethereum/ledger/rows.h"
#include "ethereum/ledger/state_sum.h"
#include "ethereum/model/books.h"
#include "node/stateful.h"

namespace quorate::ledger {

using Known = chain::Ledger::Known;
using models::Stepwise;

class Executor final : public model::Books {
 public:
  Executor(node::Stateful& group, const Setup& setup);

  // Goes on from the state, or begins one. The error: it is of another chain.
  [[nodiscard]] std::expected<void, std::string> open();
  void withdraw(std::uint64_t earliest) { store_.meta.earliest = earliest; }  // the state is being replaced

  [[nodiscard]] const Known& root() const { return root_; }  // the last block that was executed
  [[nodiscard]] std::uint64_t settled() const { return head_ ? head_->header.number : 0; }
  [[nodiscard]] std::optional<chain::Report> report(std::uint64_t height) const;
  [[nodiscard]] Known kept(std::uint64_t height, bool with_body) const;
  [[nodiscard]] std::string header_row(Known known) const;
  [[nodiscard]] bool idle() const { return !steps_ && !writing_ && draft_.bytes() == 0; }

  [[nodiscard]] bool busy() const { return steps_.has_value(); }
  [[nodiscard]] bool has_room() const { return !steps_ && draft_.bytes() < 2U << 20U; }
  void begin(Known next);
  bool go_on(std::size_t units);  // true: the block is done
  bool persisted(Ticket upto);    // true: the head has moved
  bool spares = false;            // another node gets a state from here: pruning waits, for a while

  // Of transactions that a durable block has left out. It is called behind `on_change`.
  std::function<void(const Hash& hash, model::Refusal why)> on_refused;

 private:
  struct Told {  // to the pool, when the blocks are durable
    std::vector<Address> senders;
    std::vector<std::pair<Hash, model::Refusal>> refused;
  };
  struct Writing {
    Ticket ticket;
    model::Block last;
    Told told;
  };

  void found();
  Stepwise<bool> execute(Known known);
  Stepwise<bool> close(Known known);
  void make_report();
  void write();
  Stepwise<bool> prune();  // pruning.cc

  node::Stateful& group_;
  const Setup& setup_;
  Draft draft_;
  models::Pace pace_;
  model::PoolHooks hooks_;
  Known root_;  // without its body
  StateSum sum_;
  chain::Report report_;                                      // on the last block that has one itself
  std::vector<std::pair<std::string, std::string>> changed_;  // by this block, and the values before
  Told told_;
  std::optional<Writing> writing_;
  std::optional<models::Steps<bool>> steps_;
};

}  // namespace quorate::ledger
