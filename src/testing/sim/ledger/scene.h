// The machines of a ledger's run, its accounts, and a calendar.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "ethereum/ledger/participant.h"
#include "sim/kernel/kernel.h"
#include "sim/ledger/run.h"

namespace quorate::sim::chains {

namespace model = models::ethereum;

// The first account cheats. The last validator has no stake at first.
inline constexpr std::size_t validators = 6;
inline constexpr std::size_t accounts = validators + 4;
inline constexpr std::uint64_t least_stake = 1000;

class Scene;

class Resident final : public Tenant {
 public:
  Resident(Scene& scene, Machine& its_machine, std::size_t account);

  void start();  // unless it is up
  void crash(bool loses_state);
  [[nodiscard]] bool runs() const { return machine.up() && !machine.paused(); }
  [[nodiscard]] bool serves() const { return runs() && participant_->obstacle().empty(); }
  [[nodiscard]] ledger::Participant& participant() const { return *participant_; }  // while it is up
  [[nodiscard]] ledger::Setup& setup() { return setup_; }                           // of its next start
  void count();  // adds what its process has counted to the result

  Machine& machine;
  const bool cheats;
  bool boasts = false;       // of work that it has not done
  std::uint64_t judged = 0;  // blocks, in this process

 private:
  void configure(node::Config& config) override;
  void sends(NodeId /*to*/, Bytes /*frame*/) override {}
  void sends_on(KeyspaceId channel, NodeId to, Bytes frame) override;
  void turned() override;
  void say(Level level, const std::string& words) override;
  [[nodiscard]] Bytes falsified(const Bytes& frame);

  Scene& scene_;
  ledger::Setup setup_;
  ledger::Participant* participant_ = nullptr;
};

class Scene {
 public:
  // Where stake decides, the cheater's key is on two machines. Each runs the honest code, and together they
  // equivocate (Bano et al., "Twins: BFT Systems Made Robust", 2020). No machine is up yet.
  Scene(const Options& its_options, std::uint64_t seed);
  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;
  ~Scene() { kernel.end_processes(); }

  void in(Duration wait, std::function<void()> act);
  void run_for(Duration time);
  [[nodiscard]] bool failed() const { return kernel.verdict.failure().has_value(); }
  void say(const std::string& words) const;
  [[nodiscard]] Resident& any() { return *residents[rng.below(residents.size())]; }

  const Options options;
  Rng rng;
  const std::vector<model::SecretKey> keys;
  const std::vector<model::Address> addresses;
  const ledger::Charter charter;
  Kernel kernel;
  std::vector<std::unique_ptr<Resident>> residents;
  std::function<void(Resident&)> judge = [](Resident&) {};  // behind each turn of an honest one
  Result result;

 private:
  std::map<std::uint64_t, std::function<void()>> acts_;
  std::uint64_t last_act_ = 0;
};

}  // namespace quorate::sim::chains
