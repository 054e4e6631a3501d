// One keyspace of a run: its nodes, its clients and its judges, and what must hold for it at the end.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "sim/workloads/clients.h"
#include "sim/workloads/companion.h"
#include "sim/world/node.h"
#include "sim/world/stage.h"

namespace quorate::sim {

struct KeyspaceRun {
  KeyspaceRun(Kernel& kernel, KeyspaceId group, Options of_run, Rng rng, const WorkloadModel& model)
      : options(std::move(of_run)), stage(kernel, group, options, rng, model) {
    stage.patience.watch(nodes);
  }
  KeyspaceRun(const KeyspaceRun&) = delete;
  KeyspaceRun& operator=(const KeyspaceRun&) = delete;
  ~KeyspaceRun() = default;

  [[nodiscard]] const Membership& membership() const;  // in force
  [[nodiscard]] std::vector<Node*> members() const;    // of it, who is not gone: those must serve
  [[nodiscard]] Node* any_node(Rng& rng, bool only_up) const;
  // Whom a client asks: anyone, member or not; once all is healed, a member, who must answer.
  [[nodiscard]] Node* any_to_ask(Rng& rng, bool healed) const;

  // After healing.
  [[nodiscard]] bool served();  // each member is asked for a write and a read; true once all have answered
  void rest();                  // the clients ask for nothing new
  [[nodiscard]] std::string unrest();       // who is behind, in words; empty if nobody is
  [[nodiscard]] std::string uncertified();  // asks those that have no certificate of the verifiable log yet
  void final_checks(bool level);            // `level`: all members must have everything

  Options options;
  Stage stage;
  Membership initial;
  std::vector<std::unique_ptr<Node>> nodes;  // by the slot of their machine
  std::unique_ptr<Clients> clients;
  std::unique_ptr<Companion> companion;  // none where the model has none
};

}  // namespace quorate::sim
