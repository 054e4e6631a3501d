// What all parts of one keyspace share in a run.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/replicated_log.h"
#include "replica/replica.h"
#include "sim/judges/checks.h"
#include "sim/judges/patience.h"
#include "sim/judges/read_judge.h"
#include "sim/kernel/kernel.h"
#include "sim/options.h"
#include "sim/trace/trace.h"

namespace quorate::sim {

class Ambushes;
class Companion;
class Node;
class Skeptic;

// Settings drawn from the seed, so that small limits and their edges are met often.
struct Tuning {
  replicated_log::Settings settings;
  replica::Config replica;
  std::uint64_t segment_bytes = 64U << 10U;
  std::uint64_t log_bytes = UINT64_MAX;
  Duration sync_time = 200us;  // mean
  Duration flush_time = 1ms;   // mean
  Duration pump_delay{};       // clients' commands are gathered this long
  double lease_reads = 0;      // share of reads
  bool index_reads = false;    // every other read names the newest index that a client has seen
  bool transactions = false;   // clients of the etcd model ask for all kinds, and read the past
  std::int64_t drift_ppm = 0;  // clocks run at most this much fast or slow
  bool near_reads = false;     // every third read is of a weaker level
  bool tries_leaders = true;   // the skeptic and the trials aim at the leaders of each generation
};

struct Stage {
  Stage(Kernel& its, KeyspaceId id, const Options& opts, Rng root, const WorkloadModel& workload)
      : kernel(its),
        now(its.now),
        queue(its.queue),
        network(its.network),
        group(id),
        name("k" + to_string(id)),
        options(opts),
        rng(root),
        model(workload),
        checks(workload, opts.protocol, opts.changes) {
    if (!opts.verifiable) return;
    checks.tell(log_judge.emplace(rng.fork(), !opts.byzantine(), std::bind_front(&Checks::fail, &checks)));
  }

  Kernel& kernel;
  const Moment& now;  // these three are the kernel's
  EventQueue& queue;
  Network& network;
  KeyspaceId group;
  std::string name;
  const Options& options;
  Rng rng;
  const WorkloadModel& model;
  Checks checks;
  std::optional<LogJudge> log_judge;
  ReadJudge reads;
  Patience patience{*this};
  Tuning tuning;
  Trace* trace = nullptr;  // only the first keyspace is traced
  // A client's operation reaches a node; `run` is false if the node dies before it looks at it.
  std::function<void(Node&, std::uint64_t number, bool run)> operation;
  // A node sends another a chunk of a snapshot.
  std::function<void(std::uint32_t from, std::uint32_t to)> chunk_sent;
  // A change was asked of this node, and members may lie: the operator asks f other voters for the same.
  std::function<void(Node& asked, const std::function<void(Node&)>& ask)> second;
  Ambushes* ambushes = nullptr;  // these two aim at the first keyspace only
  Skeptic* skeptic = nullptr;
  Companion* companion = nullptr;  // none where the model has none
  std::uint64_t leaderships = 0;   // how often a node began to lead
  std::uint64_t rejoined = 0;      // how often one began anew whose log was damaged
  Lasting lasting;
  bool calm = false;   // no fault is in effect, nor was any since `disturbed`, nor did anything change
  Moment disturbed{};  // but for what clients do
};

}  // namespace quorate::sim
