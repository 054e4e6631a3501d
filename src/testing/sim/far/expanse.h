// One keyspace on machines that may stand far apart, with the server's settings. A trial (trials.h) plays on
// it step by step. It judges leaders, states and acknowledged writes; the full judges are those of sim/world.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/descriptor.h"
#include "core/regions.h"
#include "node/keyspace.h"
#include "sim/judges/near_judge.h"
#include "sim/kernel/faulty_drive.h"
#include "sim/kernel/kernel.h"

namespace quorate::sim::far {

struct Setup {
  const Descriptor* protocol = nullptr;
  std::uint64_t seed = 1;
  std::vector<Region> regions = std::vector<Region>(3);  // of each machine
  std::optional<Duration> fixed = {};                    // an election time-out that the operator has set
  std::uint32_t learners = 0;                            // the last machines
  std::function<void(std::uint32_t slot, node::KeyspaceConfig&)> tune = {};
  bool joiner = false;  // the last machine is no member at first
};

class Expanse {
 public:
  static constexpr Duration least_timeout = 180ms;  // the server's

  explicit Expanse(Setup setup);
  ~Expanse();
  Expanse(const Expanse&) = delete;
  Expanse& operator=(const Expanse&) = delete;

  [[nodiscard]] Moment now() const { return kernel_.now; }
  void run(Duration time);
  bool run_until(const std::function<bool()>& holds, Duration at_most);
  void after(Duration time, std::function<void()> act);

  [[nodiscard]] std::uint32_t size() const { return static_cast<std::uint32_t>(sites_.size()); }
  [[nodiscard]] Network& network() { return kernel_.network; }
  void lay_all(Network::Way way);
  void cut(std::uint32_t a, std::uint32_t b);  // both ways
  [[nodiscard]] Rng& rng() { return rng_; }
  [[nodiscard]] Machine& machine(std::uint32_t slot) { return *kernel_.machines.at(slot); }
  [[nodiscard]] FaultyDrive& drive(std::uint32_t slot);
  [[nodiscard]] node::Keyspace& keyspace(std::uint32_t slot);
  [[nodiscard]] replica::Chart chart(std::uint32_t slot);
  void start(std::uint32_t slot);
  void kill(std::uint32_t slot);       // its process: the others see its links close
  void black_out(std::uint32_t slot);  // its machine: they see nothing

  // Of those that run, the one with the latest epoch.
  [[nodiscard]] std::optional<std::uint32_t> leader() const;
  std::uint32_t await_leader();  // gives up after a minute, and then the run has failed
  bool move_leader(std::uint32_t to);

  // Clients write at a node, whatever became of their earlier writes.
  void write(std::uint32_t slot, std::size_t bytes = 16);
  void load(std::uint32_t slot, Duration every, std::size_t bytes = 16);
  void stop_loads() { ++loads_; }
  // Judges the answer, and tells how long it took. Nothing is told of a read that fails.
  void read_stale(std::uint32_t slot, Duration stale, std::function<void(Duration)> took);

  struct Ack {
    Moment asked;
    Moment answered;
    std::uint32_t slot;
    std::uint64_t key;
  };
  std::vector<Ack> acks;
  std::uint64_t leaderships = 0;  // how often a node began to lead
  std::vector<std::string> said;  // by the nodes, for operators
  std::vector<std::uint64_t> bytes_to;
  std::vector<std::uint64_t> chunks_to;  // of states
  std::vector<Recovered> found;          // in each log, at its latest start

  // The first write that is asked from now on, and acknowledged: when that is. None if it takes longer.
  std::optional<Duration> until_next_write(Duration at_most);
  [[nodiscard]] std::uint64_t rows(std::uint32_t slot);  // of the model
  // What went wrong, or nothing. All that run and keep a state must come to hold each acknowledged write.
  [[nodiscard]] std::string verdict();

 private:
  class Site;
  void step();
  void fail(const std::string& what);
  [[nodiscard]] bool serves(std::uint32_t slot);

  Setup setup_;
  Rng rng_;
  Kernel kernel_;
  std::vector<std::unique_ptr<Site>> sites_;
  std::map<std::uint64_t, std::function<void()>> acts_;
  std::uint64_t next_act_ = 0;
  std::uint64_t next_key_ = 0;
  std::uint64_t loads_ = 0;
  std::map<std::pair<std::uint64_t, Epoch>, NodeId> leaders_;  // by generation and epoch
  NearJudge near_;
  std::string failure_;
};

}  // namespace quorate::sim::far
