// A transaction, taken apart for the shards that it touches, and their answers put together again. A shard
// has only its own keys, so it is given comparisons and operations as they are.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "api/proto/rpc.pb.h"
#include "etcd/shard/sequencer.h"

namespace quorate::shard {

class Plan {
 public:
  // The request is valid, and outlives the plan.
  Plan(const etcdserverpb::TxnRequest& request, const Sequencer& root);

  struct Piece {  // what concerns one shard
    ShardId shard = 0;
    std::vector<std::size_t> checks{};
    std::vector<std::size_t> ops{};
    std::vector<std::uint32_t> subs{};
    std::vector<Tie> ties{};
  };
  [[nodiscard]] const std::vector<Piece>& pieces() const { return pieces_; }  // in the order of keys
  [[nodiscard]] Part part_of(const Piece& piece) const;
  [[nodiscard]] const etcdserverpb::RequestOp& op(std::size_t index) const { return *ops_[index]; }

  void learn(const Piece& piece, const std::string& findings);
  [[nodiscard]] bool succeeds() const { return holds(0); }  // once all pieces are learnt

  struct Facts {
    Revision revision = 0;  // before the transaction
    Revision compacted = 0;
    std::vector<LeaseId> leases{};
  };
  struct Path {
    Error error = Error::none;
    bool succeeded = false;
    std::vector<std::size_t> ops{};  // that run, in order
  };
  [[nodiscard]] Path path(bool succeeded, const Facts& facts) const;
  [[nodiscard]] static std::string taken(const Piece& piece, const Path& path);

  // Of each operation that ran, the response of each of its shards.
  using Responses = std::map<std::size_t, std::vector<etcdserverpb::ResponseOp>>;
  [[nodiscard]] Result answer(const Path& path, Responses responses, Revision before) const;

 private:
  struct Item {
    bool nested = false;
    std::size_t index = 0;  // of a node, or of an operation
  };
  struct Node {
    std::vector<std::size_t> checks{};
    std::vector<Item> success{};
    std::vector<Item> failure{};
  };
  struct Check {
    etcdserverpb::Compare compare;
    bool has_keys = false;
    bool holds = true;  // of all keys; or, while there are none, of an absent one
  };

  std::size_t add(const etcdserverpb::TxnRequest& txn);
  void divide(const Sequencer& root);
  [[nodiscard]] bool holds(std::size_t node) const;
  [[nodiscard]] Error objection(std::size_t op, const Facts& facts) const;
  void walk(std::size_t node, bool succeeded, Path& path) const;
  void fill(std::size_t node, bool succeeded, Responses& responses, Revision before, Revision& revision,
            etcdserverpb::TxnResponse& into) const;

  std::vector<Node> nodes_;
  std::vector<Check> checks_;
  std::vector<const etcdserverpb::RequestOp*> ops_;
  std::map<std::size_t, std::size_t> must_exist_;  // the check of a put that keeps a value or a lease
  std::vector<Piece> pieces_;
};

// What each of several shards is asked, so that finish_range() can order their records.
[[nodiscard]] etcdserverpb::RangeRequest for_merging(etcdserverpb::RangeRequest request);
// Adds the response of the next shard, in the order of keys. Then finish_range() makes it one.
void add_range(etcdserverpb::RangeResponse& all, etcdserverpb::RangeResponse& next);
void finish_range(etcdserverpb::RangeResponse& all, const etcdserverpb::RangeRequest& request);

}  // namespace quorate::shard
