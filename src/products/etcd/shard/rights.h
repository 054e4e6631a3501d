// Whether a write may be carried out. Users and alarms are the first group's, so a write is judged once it
// has its turn: the replica here then has every change of them that was acknowledged before the write began.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "etcd/model/permits.h"
#include "etcd/shard/reads.h"

namespace quorate::shard {

struct Who {
  std::string user{};
  std::uint64_t revision = 0;
  bool node = false;

  static Who of(const etcd::Caller& caller) {
    return {std::string(caller.user), caller.revision, caller.node};
  }
  [[nodiscard]] etcd::Caller caller() const { return {user, revision, node}; }
};

class Rights {
 public:
  Rights(Reach& reach, Reads& reads) : reach_(reach), reads_(reads) {}

  // `command` is a valid put, deletion or transaction.
  [[nodiscard]] Error judge(const Who& who, const Bytes& command) const;
  // A lease gives a say in all its keys, and only shards know them.
  [[nodiscard]] bool restricts(const Who& who) const;
  Future<Result> judge_leases(Who who, etcd::Need need, std::vector<LeaseId> leases);

 private:
  Reach& reach_;
  Reads& reads_;
};

}  // namespace quorate::shard
