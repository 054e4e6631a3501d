// The part of a keyspace's first group that knows the shards. It gives out turns, keeps the decisions of
// transactions, ends leases at one revision, and replaces shards. It is part of that group's state machine.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "etcd/model/extension.h"
#include "etcd/shard/messages.h"
#include "etcd/shard/own_keys.h"

namespace quorate::shard {

inline constexpr std::size_t most_open_transactions = 4096;
inline constexpr std::size_t most_shards = 4096;
inline constexpr std::size_t most_snapshots = 64;  // that are taken at once

class Sequencer final : public etcd::Extension {
 public:
  explicit Sequencer(atomic_commit::Factory commit) : own_(std::move(commit), open_) {}
  [[nodiscard]] const OwnKeys& own_keys() const { return own_; }
  [[nodiscard]] bool holds_keys() const override { return own_.held(); }
  [[nodiscard]] bool has_work() const override { return own_.has_work(); }
  models::Stepwise<bool> work(const etcd::Keys& keys) override { return own_.work(keys, *txn_); }

  void open(const storage::Reader& rows, etcd::State& state) override;
  Bytes execute(const Bytes& command, storage::Transaction& txn) override;
  void end_lease(LeaseId lease, storage::Transaction& txn) override;
  void committed() override {
    own_.committed();
    if (observer_ && !untouched()) observer_();
  }
  [[nodiscard]] bool untouched() const override { return head_.next == 1 && own_.untouched(); }
  [[nodiscard]] bool sharded() const override { return head_.since != 0; }
  [[nodiscard]] bool keeps_history() const override { return sharded() || head_.reshape; }

  // Called from within the replica, after each batch and each new state.
  void observe(std::function<void()> observer) { observer_ = std::move(observer); }

  [[nodiscard]] const storage::Reader& rows() const { return *rows_; }
  [[nodiscard]] const etcd::State& state() const { return *state_; }
  [[nodiscard]] Revision revision() const { return state_->revision; }
  [[nodiscard]] Revision compacted() const { return state_->compacted; }
  [[nodiscard]] Revision since() const { return head_.since; }  // the last revision before the shards
  [[nodiscard]] ShardId next_id() const { return head_.next; }
  [[nodiscard]] std::uint64_t switches() const { return head_.switches; }
  [[nodiscard]] bool purging() const { return head_.purging; }
  [[nodiscard]] const std::optional<Reshape>& reshape() const { return head_.reshape; }

  [[nodiscard]] bool going_home() const { return head_.reshape && head_.reshape->home; }
  [[nodiscard]] bool needs_a_shard() const { return head_.needs_a_shard; }
  [[nodiscard]] std::size_t count() const { return by_begin_.size(); }  // of the shards that serve
  using Readers = std::map<std::uint64_t, std::uint64_t>;  // how often each has said that it is at work
  [[nodiscard]] const Readers& readers() const { return head_.readers; }
  [[nodiscard]] Revision kept() const {
    return head_.readers.empty() ? compacted() : head_.kept;
  }  // history from here on

  // Pointers are good until the next command.
  [[nodiscard]] const Shard* find(ShardId id) const;  // also a replaced one, until its reshape is finished
  [[nodiscard]] bool serves(ShardId id) const { return find(id) != nullptr && !find(id)->replaced; }
  [[nodiscard]] bool knows(ShardId id) const;                       // also a target that is being filled
  [[nodiscard]] const Shard& shard_of(std::string_view key) const;  // if sharded()
  [[nodiscard]] std::vector<const Shard*> shards(const Span& span = {}) const;  // in the order of keys
  [[nodiscard]] Revision floor(ShardId id) const;                  // history before it may go there
  [[nodiscard]] std::optional<Span> span_of(LeaseId lease) const;  // that holds all its keys
  [[nodiscard]] const std::map<Revision, Open>& transactions() const { return open_; }
  using Endings = std::map<Revision, Work>;
  [[nodiscard]] const std::map<ShardId, Endings>& endings() const { return endings_; }  // not delivered yet

  struct Head {
    ShardId next = 1;
    Revision since = 0;
    std::uint64_t switches = 0;
    std::optional<Reshape> reshape{};
    bool purging = false;
    bool needs_a_shard = false;  // an operator began with one: no merge brings the keys home
    Readers readers{};
    std::uint64_t last_reader = 0;
    Revision kept = 0;  // for the readers
  };

 private:
  void on(const Take& take, RootReply& reply);
  void on(const Hold& hold, RootReply& reply);
  void on(const Decide& decide, RootReply& reply);
  void on(const Bind& bind, RootReply& reply);
  void on(const Resolve& resolve, RootReply& reply);
  void on(const Follow& follow, RootReply& reply);
  void on(const Forget& forget, RootReply& reply);
  void on(const Delivered& delivered, RootReply& reply);
  void on(const BeginReshape& begin, RootReply& reply);
  void on(const StepReshape& step, RootReply& reply);
  void on(const Purge& purge, RootReply& reply);
  void on(const BringHome& bring, RootReply& reply);
  void on(const KeepHistory& keep, RootReply& reply);

  Turn give(ShardId id, Revision first, Revision last);
  bool tie(const Tie& tie);
  void switch_over(Reshape& reshape);
  void finish(const Reshape& reshape);
  [[nodiscard]] bool is_all_at_home(const Reshape& reshape) const;
  void drop_endings(ShardId id, Revision upto);
  void drop_transaction(Revision revision);
  void set(std::string_view name, const Bytes& value);
  void store(const Shard& shard);
  void store(const Open& open);

  const storage::Reader* rows_ = nullptr;
  etcd::State* state_ = nullptr;
  storage::Transaction* txn_ = nullptr;  // of the command at hand
  std::function<void()> observer_;
  Head head_;
  std::map<ShardId, Shard> shards_;
  std::map<std::string, ShardId, std::less<>> by_begin_;  // of those that serve
  std::map<Revision, Open> open_;
  OwnKeys own_;
  std::map<ShardId, Endings> endings_;
};
BOOST_DESCRIBE_STRUCT(Sequencer::Head, (),
                      (next, since, switches, reshape, purging, needs_a_shard, readers, last_reader, kept))

// The subs of one revision are divided among the pieces that make its events, so that these keep their order.
[[nodiscard]] constexpr std::uint32_t first_sub(std::size_t piece, std::size_t pieces) {
  return static_cast<std::uint32_t>(piece * ((std::size_t{1} << 31U) / pieces));
}

}  // namespace quorate::shard
