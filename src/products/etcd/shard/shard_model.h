// The state machine of a shard: etcd's store of keys, which takes its revisions from the sequencer's turns.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "core/atomic_commit.h"
#include "etcd/model/read.h"
#include "etcd/shard/messages.h"
#include "models/model.h"
#include "models/stepwise.h"

namespace quorate::shard {

class ShardModel final : public models::Model {
 public:
  explicit ShardModel(atomic_commit::Factory commit) : commit_(std::move(commit)) {}

  void open(storage::Engine& engine) override;
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;
  std::optional<Bytes> begin(const Bytes& command, storage::Transaction& txn, models::Pace& pace) override;
  std::optional<Bytes> go_on() override;
  void settle(storage::Transaction& txn) override { etcd::save_state(state_, txn); }
  void committed(Index) override {}
  std::optional<Bytes> periodic(const models::ClockReading&) override;
  std::optional<Bytes> diverged(NodeId member) override;
  Bytes query(const Bytes& request) override;
  [[nodiscard]] Bytes digest() const override;
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override;

  struct Progress {
    bool serves = false;
    Revision forced = 0;
    Position copied{};   // as its sources count
    Position adopted{};  // the last event that was copied
    std::uint64_t writes = 0;
    NodeId diverged{};
    std::uint64_t divergences = 0;
  };
  struct Held {  // no later turn is taken before this transaction is concluded
    Turn turn{};
    Records records{};
    Bytes vote{};
  };

 private:
  template <class T>
  using Stepwise = models::Stepwise<T>;

  [[nodiscard]] Revision closed() const { return progress_.serves ? state_.revision : 0; }
  [[nodiscard]] bool is_over(Revision first) const {
    return first <= closed() || (held_ && first <= held_->turn.first);
  }
  [[nodiscard]] Standing standing() const;

  // shard_model.cc
  Stepwise<Status> execute(ShardCommand command);
  Stepwise<Status> deliver(const Deliver& deliver);
  Stepwise<Status> conclude(const Conclude& conclude);
  void adopt(const Adopt& adopt);
  void park(const Work& work, bool stored);
  Stepwise<bool> take_turns();
  Stepwise<bool> run(const Turn& turn, const Requests& requests);
  Stepwise<Result> run(const Turn& turn, const Bytes& command, std::size_t most_bytes);
  Stepwise<bool> prepare(const Turn& turn, const Prepare& prepare);
  Stepwise<bool> commit(const Turn& turn, const Part& part, const std::string& taken);
  Stepwise<bool> sweep(std::size_t events);
  [[nodiscard]] etcd::View view_of(const Turn& turn, etcd::Effort& effort) const;
  void remember(Revision first, Bytes outcome);

  // shard_queries.cc
  [[nodiscard]] Status answer(const Query& query, Bytes& body) const;
  [[nodiscard]] Status outcome_of(const AskOutcome& ask, Bytes& body) const;

  atomic_commit::Factory commit_;
  storage::Engine* engine_ = nullptr;
  etcd::State state_;
  Progress progress_;
  std::optional<Held> held_;
  struct Parked {
    Work work;
    std::size_t stored = 0;  // bytes of its row
  };
  std::map<Revision, Parked> parked_;  // turns that came early, by their first revision
  std::size_t parked_bytes_ = 0;
  std::unique_ptr<storage::Census> census_;
  etcd::Scratch scratch_;
  // What came of the latest turns, for a sender that did not get it with its command. No part of the state.
  std::map<Revision, Bytes> outcomes_;
  std::size_t outcome_bytes_ = 0;
  Revision forgotten_ = 0;  // up to here
  // Of the command at hand.
  storage::Transaction* txn_ = nullptr;
  models::Pace* pace_ = nullptr;
  Revision subject_ = 0;  // the turn that its reply is about
  std::optional<Bytes> answer_;
  Standing before_;
  std::optional<models::Steps<Status>> work_;
};
BOOST_DESCRIBE_STRUCT(ShardModel::Progress, (),
                      (serves, forced, copied, adopted, writes, diverged, divergences))
BOOST_DESCRIBE_STRUCT(ShardModel::Held, (), (turn, records, vote))

// What one shard can say of each comparison. The view has an effort.
models::Stepwise<Error> find_out(const etcdserverpb::TxnRequest& part, const etcd::View& view,
                                 models::Pace& pace, std::string& findings);

// An answer is one frame between nodes.
inline constexpr std::size_t most_answer_bytes = 32U << 20U;
inline constexpr std::size_t most_rows_read = 1'000'000;

template <class Message>
[[nodiscard]] bool parse(std::string_view bytes, Message& message) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

}  // namespace quorate::shard
