// What the parts of a pool's run have in common: the machines, and a calendar.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "sim/faults/injector.h"
#include "sim/kernel/kernel.h"
#include "sim/pool/judge.h"
#include "sim/pool/patience.h"
#include "sim/pool/resident.h"
#include "sim/pool/run.h"
#include "sim/pool/skeptic.h"

namespace quorate::sim::pool {

inline constexpr const char* file_keyspace = "default";
// Clocks run at most so much fast or slow: any two differ by less than leases allow.
inline constexpr std::int64_t most_drift_ppm = 4900;
inline constexpr std::uint64_t largest_shard = 256U << 20U;

using Flaw = std::optional<std::string>;

// What the seed decides before anything happens.
struct Plot {
  static Plot draw(const Options& options, Rng& rng);

  std::uint32_t founders = 3;
  std::uint32_t nodes = 0;
  std::uint32_t keyspaces = 0;
  std::uint32_t zones = 0;
  std::vector<std::string> protocols;  // the first is that of the file's keyspace
  bool pinned = false;                 // that keyspace
  bool sturdy =
      false;  // every keyspace has three replicas or more, so one machine may lose its data for good
  bool large = false;
  std::uint64_t segment_bytes = 0;  // of a log. Each segment begins with the atlas
  std::uint64_t flush_after_entries = 0;
  Duration rebuild_after{};
};

class Scene {
 public:
  Scene(const Options& its_options, std::uint64_t seed);
  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;
  ~Scene() { kernel.end_processes(); }

  void in(Duration wait, std::function<void()> act);
  // Runs until there is no flaw. If the time is over first, the run fails.
  void expect(const char* property, const std::function<Flaw()>& flaw, Duration within);
  void run_for(Duration time);
  [[nodiscard]] bool failed() const { return kernel.verdict.failure().has_value(); }
  void say(const std::string& words) const;

  Resident& add_machine();                                   // which is down
  [[nodiscard]] Resident* any_that_runs();                   // up, and not paused; null if none is
  [[nodiscard]] const cluster::Atlas* newest_atlas() const;  // at a machine that is up
  [[nodiscard]] bool loses_answer();                         // of the directory, to a call
  template <class T>
  const T& one_of(const std::vector<T>& all) {
    return all[rng.below(all.size())];
  }

  const Options& options;
  Rng rng;
  const Plot plot;
  Kernel kernel;
  Judge judge{kernel.verdict};
  Skeptic skeptic{*this};
  Patience patience{*this};
  std::vector<std::unique_ptr<Resident>> residents;
  Result result;

  // Of faults: harm.h sets these.
  Plan plan{kernel, true};
  Supervisor* supervisor = nullptr;
  Injector* injector = nullptr;
  std::function<void(FaultKind, const Machine&)> reveals;  // the moment has come for which this kind waits
  Resident* victim = nullptr;                              // the one that may lose data
  bool leases = true;                                      // clients may read by them
  bool forgetful = false;                                  // some answers are lost all the time

 private:
  void step();

  std::map<std::uint64_t, std::function<void()>> acts_;
  std::uint64_t last_act_ = 0;
};

}  // namespace quorate::sim::pool
