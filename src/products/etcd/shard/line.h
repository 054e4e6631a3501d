// Waiting for the keys of a keyspace without shards, which a transaction across keyspaces may hold
// (own_keys.h). Holders and writers are served in the order in which they came. Whoever has waited too long
// for the first in line finishes that one, in the place of its owner.
#pragma once

#include <vector>

#include "etcd/shard/reach.h"

namespace quorate::shard {

class Line {
 public:
  explicit Line(Reach& reach) : reach_(reach) {}

  Future<bool> await_turn(Revision place, Instant deadline);  // false: the place is lost, or time is up
  // For a linearizable read, behind its barrier: another keyspace may show the holder's commit already.
  Future<bool> await_readable();
  // A command that the model has refused for a holder. Error::sharded: the keyspace has shards now.
  Future<Result> write(Bytes command);

  void stir();  // when the sequencer has changed, and a few times a second
  void close();

 private:
  struct Refused {
    Bytes command{};
    Instant deadline{};
    Promise<Result> done{};
  };

  [[nodiscard]] const OwnKeys& own() const { return reach_.root.own_keys(); }
  Future<Nothing> stirred() { return waiters_.emplace_back().future(); }
  Future<Nothing> write_all();
  Future<Nothing> write_again(Refused write);

  Reach& reach_;
  std::vector<Promise<Nothing>> waiters_;
  std::vector<Refused> refused_;
  bool writing_ = false;
  Revision first_ = 0;
  Instant first_since_{};
};

}  // namespace quorate::shard
