// The copy of an embedder's state machine that suffers no fault. The simulated nodes are compared with it.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "quorate/simulate.h"

namespace quorate::embedding {

// The simulator keeps its own registers here. The tables below it are the embedder's.
inline constexpr storage::Table simulator_table{storage::table_count - 1};

class Reference {
 public:
  using Fail = std::function<void(const char* property, std::string what)>;

  Reference(const MakeStateMachine& make, const Simulation& simulation, std::uint64_t seed)
      : make_(&make), simulation_(&simulation), seed_(seed) {}

  void begin(Fail fail);
  [[nodiscard]] std::unique_ptr<models::Model> make_model() const;
  [[nodiscard]] Bytes make_command(std::uint64_t id) const;

  // Executes the `number`th command of the log, counted from 1, at a node, and checks the result.
  void execute(std::size_t number, const models::Place& place, const Bytes& command, models::Model& model,
               storage::Transaction& txn);
  // Checks the rows and an answer of a node that has executed `number` commands.
  void compare(std::size_t number, models::Model& model, const storage::Reader& state) const;

  [[nodiscard]] std::uint64_t seed() const { return seed_; }
  [[nodiscard]] std::size_t commands() const { return steps_.size(); }

 private:
  struct Step {  // a command, and what the reference showed after it
    Bytes command;
    Bytes result;
    models::SetHash rows;
    Bytes query;
    Bytes answer;
  };

  void advance(const models::Place& place, const Bytes& command);
  [[nodiscard]] std::uint64_t random(std::uint64_t number) const;
  [[nodiscard]] std::string named(std::size_t number) const;

  const MakeStateMachine* make_;
  const Simulation* simulation_;
  std::uint64_t seed_;
  Fail fail_;
  std::unique_ptr<storage::Engine> engine_;
  std::unique_ptr<models::Model> model_;
  std::vector<Step> steps_;
};

}  // namespace quorate::embedding
