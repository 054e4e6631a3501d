// Replaces shards by new ones: a split, a merge, or the first shards of a keyspace. The new ones are filled
// while the old ones serve. Then the sequencer switches, and the new ones keep their first turns waiting
// until they have the rest. The keys go home to the first group in the same steps. Any gateway can go on from
// any step, and several may at once.
#pragma once

#include <string>

#include "etcd/shard/reach.h"

namespace quorate::shard {

class Reshaper {
 public:
  explicit Reshaper(Reach& reach) : reach_(reach), root_(reach.root) {}

  // Begins one, and waits until it is over. Gives the reason why it was not done, or nothing.
  Future<std::string> reshape(BeginReshape begin);
  void tend();  // goes on with the one that is under way

 private:
  Future<Nothing> drive(Reshape reshape);
  Future<std::string> fill(Reshape reshape);
  Future<std::string> finish(Reshape reshape);
  Future<std::string> await_sweep(ShardId source, Revision floor);
  // Gives how many events there were; -1 if it failed. `from` is where the target stands.
  Future<std::int64_t> copy(const Reshape& reshape, std::size_t target, Revision upto, Position& from);
  Future<std::int64_t> copy_all(const Reshape& reshape, Revision upto);
  Future<std::optional<Standing>> hand(const Reshape& reshape, ShardId target, Position from, Page page,
                                       bool all);
  Future<bool> step(const Reshape& reshape, StepReshape::Step step);
  [[nodiscard]] bool is_current(const Reshape& reshape) const {
    return root_.reshape() && root_.reshape()->number() == reshape.number();
  }

  Reach& reach_;
  const Sequencer& root_;
  bool driving_ = false;
  ShardId number_ = 0;            // of the one that the rest is about
  std::vector<Position> copied_;  // of each target, as far as is known
  Instant moved_{};
  std::string trouble_;
};

}  // namespace quorate::shard
