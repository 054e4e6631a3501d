// The watchers of a sharded keyspace at one gateway. Each shard that somebody watches has one tail, which
// fetches its new events for all. A watcher is given a revision only when each of its shards has closed it. A
// shard without a new turn has closed all there is, and is not asked.
//
// A watcher that begins in the past, falls behind or loses a shard reads the history by itself, up to where
// the tails serve it again.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "etcd/model/interval_index.h"
#include "etcd/shard/reach.h"

namespace quorate::shard {

class Watches final : public etcd::WatchHub {
 public:
  static constexpr std::size_t most_queued_bytes = 2U << 20U;

  explicit Watches(Reach& reach) : reach_(reach), root_(reach.root) {}

  etcd::WatchId add(etcd::WatchSpec spec, std::move_only_function<void()> ready) override;
  void remove(etcd::WatchId id) override;
  etcd::WatchBatch poll(etcd::WatchId id, std::size_t max_bytes) override;
  [[nodiscard]] bool synced(etcd::WatchId id) const override;
  [[nodiscard]] Revision reached(etcd::WatchId id, Revision wanted) override;
  [[nodiscard]] std::size_t size() const override { return watchers_.size(); }

  void take_over(std::vector<etcd::MovedWatcher> moved);  // before any is added
  [[nodiscard]] std::vector<etcd::MovedWatcher> move_out();
  void changed();  // the sequencer

 private:
  struct Watcher {
    etcd::WatchId id = 0;
    etcd::WatchSpec spec{};
    Span span{};
    std::move_only_function<void()> ready{};
    std::vector<ShardId> shards{};
    Revision next = 0;  // the first revision that it was not given
    Revision fed = 0;   // the tails bring it the events behind this one
    Position caught{};  // it has read those before this by itself
    std::multimap<Position, Bytes> queue{};
    std::size_t bytes = 0;
    Revision wanted = 0;
    Revision compacted = 0;
    bool reading = false;
    bool armed = true;

    [[nodiscard]] bool behind() const { return caught.revision <= fed; }
  };
  struct Tail {
    Position next{};
    std::set<etcd::WatchId> watchers{};
    bool fetching = false;
    std::uint64_t life = 0;
  };

  Watcher& add(etcd::WatchId id, etcd::WatchSpec spec, std::move_only_function<void()> ready);
  Watcher* find(etcd::WatchId id);
  void attach(Watcher& watcher);
  void detach(Watcher& watcher);
  void restart(Watcher& watcher);
  [[nodiscard]] Revision horizon(const Watcher& watcher) const;
  [[nodiscard]] Revision given(const Watcher& watcher) const;
  void follow_map();
  Future<Nothing> follow(ShardId shard, std::uint64_t life);
  Future<Nothing> catch_up(etcd::WatchId id);
  void hand_out(const Event& event);
  void tell();

  Reach& reach_;
  const Sequencer& root_;
  std::map<etcd::WatchId, Watcher> watchers_;
  etcd::IntervalIndex<Watcher*> index_;
  std::map<ShardId, Tail> tails_;
  std::set<etcd::WatchId> expecting_;  // they have events, or want progress
  etcd::WatchId last_id_ = 0;
  std::uint64_t last_life_ = 0;
  std::uint64_t switches_ = 0;
  std::uint64_t moves_ = 0;  // of all watchers to the model
};

}  // namespace quorate::shard
