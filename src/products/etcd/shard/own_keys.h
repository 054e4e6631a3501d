// A keyspace without shards as a party to transactions across keyspaces. Its one group has the keys, and also
// the transaction's row, so a decision or an abort takes effect in the command that brings it.
//
// Who wants the keys takes a place in a line. The first in line may hold them: then no other write is taken,
// and no lease ends. This is part of the sequencer's state machine.
#pragma once

#include <map>
#include <memory>
#include <optional>

#include "core/atomic_commit.h"
#include "etcd/model/extension.h"
#include "etcd/shard/messages.h"

namespace quorate::shard {

class OwnKeys {
 public:
  // A place is an Open without shares. Places are numbered from here, above all revisions, and so use none.
  static constexpr Revision before_places = Revision{1} << 62U;

  struct Counts {
    Revision placed = before_places;  // the last place that was given
    Revision held = before_places;    // and the last that has held the keys
  };
  struct Holder {
    Records records{};  // of the participant
    Bytes vote{};
    bool compares_hold = false;
    Error on_success = Error::none;  // that would keep this branch from running
    Error on_failure = Error::none;
    // No part of the state. A replica that takes a snapshot in the place of the end never sets them.
    bool ended = false;
    std::optional<Result> result{};  // none: aborted
  };

  OwnKeys(atomic_commit::Factory commit, const std::map<Revision, Open>& opens)
      : commit_(std::move(commit)), opens_(opens) {}

  void open(const storage::Reader& rows, etcd::State& state);
  [[nodiscard]] std::optional<Open> enter(const Hold& hold, storage::Transaction& txn);  // none: it is full
  [[nodiscard]] bool has_work() const;
  models::Stepwise<bool> work(const etcd::Keys& keys, storage::Transaction& txn);
  void committed() { released_ = holder_ ? counts_.held - 1 : counts_.held; }

  [[nodiscard]] bool untouched() const { return counts_.placed == before_places; }
  [[nodiscard]] Revision first() const;  // in line; 0: nobody
  [[nodiscard]] bool held() const { return holder_ != nullptr; }
  [[nodiscard]] std::shared_ptr<const Holder> holder() const { return holder_; }  // it is first()
  [[nodiscard]] Revision last_held() const { return counts_.held; }
  [[nodiscard]] Revision released() const { return released_; }  // readers see the ends up to this place

 private:
  models::Stepwise<bool> prepare(Bytes message, const etcd::Keys& keys);
  models::Stepwise<bool> commit(const Decision& decision, const etcd::Keys& keys);

  atomic_commit::Factory commit_;
  const std::map<Revision, Open>& opens_;
  etcd::State* state_ = nullptr;
  Counts counts_;
  std::shared_ptr<Holder> holder_;
  Revision released_ = before_places;
  Bytes asked_;  // to vote, by the command at hand
};
BOOST_DESCRIBE_STRUCT(OwnKeys::Counts, (), (placed, held))
BOOST_DESCRIBE_STRUCT(OwnKeys::Holder, (), (records, vote, compares_hold, on_success, on_failure))

}  // namespace quorate::shard
