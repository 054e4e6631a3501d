// How a node catches up where the others have pruned the blocks that it lacks. It checks their headers until
// one that is final has a report. It gets the state that the report is on, and takes it if the hash is that.
#pragma once

#include <optional>
#include <string>

#include "chain/follower.h"
#include "ethereum/ledger/executor.h"
#include "ethereum/ledger/messages.h"

namespace quorate::ledger {

[[nodiscard]] Headers answer(const Executor& executor, const chain::Ledger& tree, const WantHeaders& wanted);
// Nothing: it lacks that state. Earlier values are kept anyway, so it holds nothing for the asker.
[[nodiscard]] std::optional<StatePart> answer(const Executor& executor, const storage::Reader& rows,
                                              const WantState& wanted);

// One attempt, with one node.
class Fetch {
 public:
  Fetch(node::Stateful& group, const Setup& setup, Executor& executor, chain::Follower& follower,
        NodeId from);
  Fetch(node::Stateful& group, const Setup& setup, Executor& executor);  // ends what a crash has interrupted
  [[nodiscard]] static bool interrupted(const storage::Reader& rows) {
    return !own_row(rows, key::install).empty();
  }

  // It goes on after each of these. True: it is over.
  bool go_on() { return steps_->go_on(); }
  void hear(NodeId from, Message message);
  void persisted(Ticket upto) { durable_ = upto; }
  void tick(Duration passed);

  // From here on the old state is gone. The executor must be opened again at the end.
  [[nodiscard]] bool installs() const { return installs_; }
  [[nodiscard]] NodeId source() const { return from_; }
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  struct Goal {
    Known block;
    Bytes proof;  // of the state behind it
  };

  Stepwise<bool> run(chain::Follower& follower);
  Stepwise<bool> find_goal(chain::Follower& follower);
  Stepwise<bool> get_state();
  [[nodiscard]] bool stage_blocks(const std::vector<Bytes>& rows, storage::Batch& batch) const;
  Stepwise<bool> install();
  Stepwise<bool> sweep(storage::Table table, std::string prefix, bool goes_live);
  Stepwise<bool> ask(Message question);
  Stepwise<bool> write(storage::Batch batch);
  bool fail(std::string why);

  node::Stateful& group_;
  const Setup& setup_;
  Executor& executor_;
  NodeId from_;
  std::optional<Goal> goal_;
  StateSum sum_;
  std::optional<Message> question_;
  std::optional<Message> answer_;
  Duration waited_{};  // for the answer
  Duration spent_{};   // in all
  Ticket durable_;
  bool installs_ = false;
  std::string failure_;
  models::Pace spent_pace_{0};  // each pause waits for the next call
  std::optional<models::Steps<bool>> steps_;
};

}  // namespace quorate::ledger
