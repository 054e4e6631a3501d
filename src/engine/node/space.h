// How much room a node takes on its disk, and what it does before there is none.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>

#include "node/config.h"
#include "node/io.h"
#include "node/keyspace.h"
#include "node/lane.h"
#include "node/stateful.h"
#include "node/tap.h"

namespace quorate::node {

class Space {
 public:
  Space(const Config& config, const Keyspaces& keyspaces, const Statefuls& stateful, Lanes& lanes, Tap& tap)
      : config_(&config),
        keyspaces_(&keyspaces),
        stateful_(&stateful),
        lanes_(&lanes),
        io_(&lanes.home().io()),
        tap_(&tap) {}

  [[nodiscard]] bool logged(std::size_t bytes);  // by any lane; true if a look has become due
  [[nodiscard]] bool watch_as_the_log_grows();   // each turn; true if it may have asked for checkpoints
  void watch(bool flush_had_time);
  void bound_log();

  [[nodiscard]] bool low() const { return low_; }
  [[nodiscard]] bool exhausted() const { return exhausted_; }  // half of the reserve is gone
  [[nodiscard]] std::uint64_t free_bytes() const { return free_bytes_; }
  [[nodiscard]] std::uint64_t bytes_on_disk() const;

 private:
  void checkpoint_sleepers();

  const Config* config_;
  const Keyspaces* keyspaces_;
  const Statefuls* stateful_;
  const Lanes* lanes_;
  Io* io_;
  Tap* tap_;
  KeyspaceId stranger_;   // holds the log and is not of this node: told once
  bool pressed_ = false;  // too little was free at the last look
  bool low_ = false;
  std::uint64_t wanted_ = UINT64_MAX;      // free, at the last look
  std::atomic<std::uint64_t> unseen_ = 0;  // bytes that the log was given since the last look
  std::uint64_t free_bytes_ = UINT64_MAX;
  bool exhausted_ = false;
};

}  // namespace quorate::node
