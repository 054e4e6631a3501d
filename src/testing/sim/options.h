// What a run is made of. Together with the seed it decides everything that happens.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "check/quorum_rule.h"
#include "core/descriptor.h"
#include "core/witness.h"
#include "sim/faults/coverage.h"
#include "sim/faults/faults.h"
#include "sim/kernel/clock.h"
#include "storage/memory_disk.h"

namespace quorate::sim {

// Where the power of a node is cut, for the enumeration of crash_points.h. Operations are those that
// change its disk, and flushes of its state: a cut at a read finds the same bytes as one at the next write.
struct CrashPoint {
  using Survival = storage::MemoryDisk::Survival;
  std::uint64_t operation = 0;  // from 1; 0: nowhere
  std::uint64_t again = 0;      // so many operations later once more; 0: not
  Survival survival = Survival::any;
  std::uint32_t node = 0;  // its slot
};

struct Options {
  Descriptor protocol{.name = "raft"};
  std::vector<Descriptor> changes;  // the run goes from one protocol to another of these and back
  std::string model = "register";
  std::uint32_t nodes = 0;  // at the beginning; 0: the seed draws 3 to 5
  std::uint32_t keys = 0;   // 0: the seed draws 1 to 4
  std::uint32_t operations = 500;
  FaultSet faults = FaultSet::usual();
  FaultSet together;   // of the faults these are in effect at one time in each run
  bool pairs = false;  // these two are of each seed's own: pair_of()
  std::optional<std::vector<std::uint32_t>> keep;  // of the planned faults only these, by their number
  std::optional<CrashPoint> crash;
  bool lease_reads = false;       // all reads; otherwise the seed decides
  bool lasting = false;           // each run has a partial partition that lasts, where it can
  bool behind = false;            // in each run a member falls behind and catches up under load, where it can
  bool usual_bounds = false;      // of the protocol: never smaller ones
  bool damaged_majority = false;  // no quorum is spared by damage: safety holds, who can not go on waits
  std::uint64_t most_events = 20'000'000;  // a run that has more does not end
  // After healing, something must be committed, and each member must serve a write and a read.
  Duration commit_bound = 1500ms;  // ten election time-outs
  Duration recovery_bound = 3s;
  std::vector<std::string> protocol_options = {};  // as NAME=VALUE; `protocol` is made with them
  bool spares_leaders =
      false;  // with `changes`: no skeptic or trial aims at them; otherwise the seed decides

  // On each of the first machines. 0: the seed draws 1 to 3. The others have the protocol of the first, or
  // one of those `beside`.
  std::uint32_t keyspaces = 0;
  std::span<const Descriptor> beside = {};
  // What a seed draws. An edition adds to the one before it, so a seed that found a bug can be kept as it
  // was. 2: further keyspaces, handshakes, stragglers, single cut links, lost answers to operators, busy
  // nodes. 3: more operations of the etcd and znode models.
  static constexpr std::uint32_t newest_edition = 4;
  std::uint32_t edition = newest_edition;
  bool verifiable = false;  // keyspaces keep a verifiable log

  [[nodiscard]] const Witness& witness() const { return *protocol.witness; }
  [[nodiscard]] check::QuorumRule quorums() const { return {protocol.write_quorum}; }
  [[nodiscard]] bool byzantine() const {  // a generation of the run may be
    return protocol.make_byzantine || std::ranges::any_of(changes, [](const Descriptor& each) {
             return each.make_byzantine != nullptr;
           });
  }
  [[nodiscard]] bool leaders() const { return changes.empty() && witness().nature().epochs; }
  [[nodiscard]] bool copies_logs() const {
    return changes.empty() && witness().nature().order == witness::Order::log;
  }
};

// What came of a partial partition that lasted (lasting_partition.h).
struct Lasting {
  std::uint8_t shape = 0;          // from 1; 0: there was none
  Duration pause{};                // the longest without a commit
  std::uint64_t late_leaders = 0;  // that came behind its first half
};

struct Result {
  std::uint64_t seed = 0;
  bool ok = false;
  std::string property;    // that was violated
  std::string failure;     // in words
  std::uint64_t hash = 0;  // of everything that happened: equal for equal runs
  std::uint64_t events = 0;
  Moment simulated{};
  Duration recovery{};      // from healing until every member served
  Duration first_commit{};  // from healing until something new was committed
  std::uint64_t acknowledged = 0;
  std::uint64_t unknown = 0;
  std::uint64_t owed_under_faults = 0;  // requests that had to be answered while a member was harmed
  std::uint64_t epochs = 0;
  std::uint64_t successions = 0;      // changes of protocol that took place
  std::uint64_t signed_commands = 0;  // of clients, that took effect under a Byzantine protocol
  std::uint64_t keyspaces = 0;
  std::uint64_t rejoined = 0;  // logs that were damaged and given up for what others had
  // Nodes whose newest acknowledged writes their disk lost, which no log can see: they took no further part.
  std::uint64_t silent_losses = 0;
  // With Options::damaged_majority:
  bool waits = false;         // at the end no quorum held what it must, and nobody went on
  std::uint64_t refused = 0;  // nodes that did not start again, and said why
  std::vector<Fault> plan;
  Overlaps faults;
  Lasting lasting;
  // With Options::crash:
  std::uint64_t storage_operations = 0;   // of the node
  std::uint64_t recovery_operations = 0;  // of its first start after a cut
  std::uint32_t cuts = 0;
  std::uint32_t leader = 0;  // the slot of who led when the clients had asked for everything
};

}  // namespace quorate::sim
