// Writes that touch one shard. All that wait get their turns by one command of the sequencer, and each shard
// gets its share as one command.
#pragma once

#include <deque>
#include <optional>
#include <vector>

#include "etcd/shard/rights.h"

namespace quorate::shard {

struct Writing {
  Who who{};
  Bytes command{};       // of etcd's model
  bool vouched = false;  // the keys of its leases were judged
  Instant deadline{};
};

class Clerk {
 public:
  // Nothing: it was not carried out, and may be tried again.
  using Written = std::optional<Result>;

  Clerk(Reach& reach, Rights& rights) : reach_(reach), rights_(rights) {}

  Future<Written> write(ShardId shard, Writing write, std::vector<Tie> ties);
  void close() { std::exchange(queue_, {}).clear(); }

 private:
  struct Waiting {
    ShardId shard = 0;
    Writing write{};
    std::vector<Tie> ties{};
    Promise<Written> done{};
  };

  Future<Nothing> take_turns();
  Future<Nothing> deliver(std::optional<Turn> turn, std::vector<Waiting> batch);

  Reach& reach_;
  Rights& rights_;
  std::deque<Waiting> queue_;
  bool taking_ = false;
};

// What the client is told of a shard's result.
[[nodiscard]] Result as_told(Result result);

}  // namespace quorate::shard
