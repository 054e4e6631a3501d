// A replica's reads: all that arrive between two pumps share one barrier, and wait behind it until what it
// names is applied here.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "core/replicated_log.h"
#include "replica/common.h"
#include "replica/operations.h"
#include "replica/runner.h"

namespace quorate::replica {

class Reads {
 public:
  Reads(Common& common, Runner& runner) : common_(common), runner_(runner) {}

  void read(const Env& env, replicated_log::ReadMode mode, ReadDone done);
  void read_from(const Env& env, Index index, ReadDone done);

  void pump(Env& env);
  // What the protocol says of barriers; false where this is none.
  void confirmed(const replicated_log::ReadReady& ready);
  bool refused(std::uint64_t id);
  void serve();  // those whose index is applied
  void expire(Env& env);
  // The next generation has begun behind what is applied.
  void ask_anew(const Env& env);
  void close();

  [[nodiscard]] bool idle() const;
  [[nodiscard]] bool adds_up() const { return !barriers_.empty() || in_barriers_ == 0; }

 private:
  struct Group {  // reads that share one barrier
    replicated_log::ReadMode mode;
    std::vector<ReadDone> waiters;
    Instant deadline;
    bool refused = false;  // the next tick asks anew
  };
  struct Ready {
    ReadDone done;
    Instant deadline;
    bool confirmed = true;  // by the protocol; else the client named the index
  };
  void issue_barrier(Env& env, Group group);

  Common& common_;
  Runner& runner_;
  std::vector<ReadDone> unread_[2];  // by ReadMode: wait for the next pump
  std::map<std::uint64_t, Group> barriers_;
  std::size_t in_barriers_ = 0;        // reads, in all of them
  bool leader_awaited_ = false;        // the first one of a generation
  std::multimap<Index, Ready> ready_;  // confirmed, wait for their index to be applied
};

}  // namespace quorate::replica
