// Reads of a sharded keyspace. Each is one snapshot, at the revision of the sequencer's replica here. It is
// linearizable if that replica was fresh when the read began.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/proto/rpc.pb.h"
#include "etcd/shard/reach.h"

namespace quorate::shard {

inline constexpr std::size_t most_gathered_bytes = std::size_t{1} << 30U;  // of all open reads

class Reads {
 public:
  explicit Reads(Reach& reach) : reach_(reach), root_(reach.root) {}

  Future<Result> range(etcdserverpb::RangeRequest request);
  Future<Result> txn(etcdserverpb::TxnRequest request);  // without writes
  Future<Result> hash(Revision revision);
  // In order. Lease 0: those of all leases.
  Future<Or<std::vector<std::string>>> lease_keys(LeaseId lease);

 private:
  // What one read has got from shards. It counts against all reads until the last copy of it is gone.
  struct Tally {
    explicit Tally(std::shared_ptr<std::size_t> of_all) : all(std::move(of_all)) {}
    Tally(const Tally&) = delete;
    Tally& operator=(const Tally&) = delete;
    ~Tally() { *all -= own; }
    std::shared_ptr<std::size_t> all;
    std::size_t own = 0;
  };
  struct Snapshot {
    Revision at = 0;
    Instant deadline{};
    bool stale = false;    // an earlier one will do, if a shard is behind
    Revision instead = 0;  // not 0: try this one
    bool again = false;    // a shard was replaced, or has compacted it
    std::shared_ptr<Tally> tally{};
  };
  struct Scanned {
    Result result{};
    etcd::RangeCursor cursor{};
  };

  // Each gives an error where it has set `instead` or `again`.
  Future<Or<Bytes>> ask(ShardId shard, Question question, Snapshot& snapshot);
  Future<Result> range_at(const etcdserverpb::RangeRequest& request, Snapshot& snapshot);
  Future<Result> in_order(etcdserverpb::RangeRequest request, std::vector<ShardId> shards,
                          Snapshot& snapshot);
  Future<Scanned> scan(ShardId shard, Bytes request, etcd::RangeCursor cursor, Snapshot& snapshot);
  Future<Result> merged(etcdserverpb::RangeRequest request, std::vector<ShardId> shards, Snapshot& snapshot);
  Future<Result> txn_at(const etcdserverpb::TxnRequest& request, Snapshot& snapshot);
  Future<Or<std::uint64_t>> hash_of(ShardId shard, Snapshot& snapshot);
  [[nodiscard]] bool retries(Snapshot& snapshot) const;
  [[nodiscard]] std::vector<ShardId> ids(const Span& span) const;

  Reach& reach_;
  const Sequencer& root_;
  std::shared_ptr<std::size_t> gathered_ = std::make_shared<std::size_t>();
};

}  // namespace quorate::shard
