// What no client asks for. Each gateway keeps track of the shards' sizes. The one at the sequencer's leader
// also brings ends of leases and compactions to the shards, finishes what others have left, and splits and
// merges. It keeps nothing that its successor needs.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "etcd/shard/reshaper.h"

namespace quorate::shard {

class Keeper {
 public:
  Keeper(Reach& reach, Reshaper& reshaper) : reach_(reach), root_(reach.root), reshaper_(reshaper) {}

  void changed();  // the sequencer
  void tend();     // a few times a second
  Future<Nothing> survey(ShardId shard);

  // Keys that divide a shard, or the keyspace if there is none yet.
  Future<std::vector<std::string>> cuts(ShardId shard, AskCuts ask);
  [[nodiscard]] std::uint64_t load(ShardId shard) const;  // requests a second
  [[nodiscard]] std::int64_t bytes() const { return bytes_; }
  [[nodiscard]] std::int64_t keys() const { return keys_; }
  void add_up();
  [[nodiscard]] BeginReshape merge_of(const Shard& left, const Shard& right) const;

 private:
  struct Known {
    Instant since{};
    Instant surveyed{};
    Instant measured{};
    std::uint64_t requests = 0;  // then
    std::uint64_t load = 0;
    std::int64_t indivisible = -1;  // the revision up to which no cut was found
    bool asking = false;
  };

  void measure(Known& known, std::uint64_t requests);
  void look_at(const Shard& shard);
  void tend_groups();
  void tend_transactions();
  void tend_readers();
  Future<Nothing> deliver_endings(ShardId shard);
  Future<Nothing> alarm(ShardId shard, NodeId member);
  Future<Nothing> purge();
  Future<Nothing> balance();
  Future<BeginReshape> first_shards();
  Future<BeginReshape> next_split();
  [[nodiscard]] BeginReshape next_merge() const;
  [[nodiscard]] std::int64_t bytes_of(ShardId shard) const;

  Reach& reach_;
  const Sequencer& root_;
  Reshaper& reshaper_;
  std::map<ShardId, Known> known_;     // 0: the keyspace before it has shards
  std::map<ShardId, Instant> groups_;  // when the sequencer last knew each
  Instant groups_tended_{};
  std::map<Revision, Instant> open_since_;
  std::map<std::uint64_t, std::pair<std::uint64_t, Instant>> readers_;  // their last signs of life
  std::set<ShardId> delivering_;
  bool alarming_ = false;
  bool purging_ = false;
  bool balancing_ = false;
  std::string objection_;
  std::int64_t bytes_ = 0;
  std::int64_t keys_ = 0;
};

}  // namespace quorate::shard
