// A protocol that can carry a keyspace, as its hosts know it: how it is made, how it begins, and what may be
// expected of it. One value, passed whole: runtime, simulator and tools take what they need of it, and none
// of them names a protocol. The list of those there are is registry/registry.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <span>
#include <string_view>

#include "core/byzantine_log.h"
#include "core/replicated_log.h"

namespace quorate {

class Witness;

enum class Family : std::uint8_t {
  replicated_log,  // by nature
  agreement,       // as a replicated log, slot by slot (replog/slots)
};

enum class FaultModel : std::uint8_t {
  crash,      // nodes stop and recover with what they made durable
  byzantine,  // nodes do anything
};

// Optional features of a protocol. Without leases, a lease read falls back to a quorum read. Requests for
// the other features are refused if the protocol lacks them.
struct Abilities {
  bool lease_reads = false;  // ReadMode::lease is more than another name of quorum
  bool membership = false;   // Reconfigure changes who takes part
  bool transfer = false;     // TransferLeadership moves it
  bool excuses = false;      // it knows the timer of core/excuse.h
};

struct Descriptor;

// A setting that only one protocol has.
struct ProtocolOption {
  std::string_view name;
  void (*set)(Descriptor& protocol, std::uint64_t value);
};

struct Descriptor {
  std::string_view name = {};  // as in `protocol = "raft"` and `--protocol raft`
  std::string_view title = {};
  std::string_view paper = {};
  Family family = Family::replicated_log;
  FaultModel faults = FaultModel::crash;
  std::size_t (*nodes_for)(std::size_t f) = nullptr;  // the fewest voters that survive f faulty ones
  replicated_log::Factory make = {};
  replicated_log::Begin begin_with = nullptr;
  replicated_log::Rejoin rejoin = nullptr;  // none: a node whose log was damaged can not go on
  Abilities can = {};
  const Witness* witness = nullptr;  // through which it is judged and fuzzed
  // Whether these are its records, as release 0.1 left them: it did not note whose they are. None: that
  // release did not have it.
  bool (*wrote)(const std::map<RecordKey, Bytes>& records) = nullptr;
  byzantine_log::Factory make_byzantine = {};  // in the place of `make`, where members may lie
  // So many voters commit a write, and an election must meet every such set. 0: majorities do both.
  std::size_t write_quorum = 0;
  std::span<const ProtocolOption> options = {};
};

}  // namespace quorate
