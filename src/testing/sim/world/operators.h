// What operators do to the first keyspace of a run: they change its members, its leader and its protocol.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/faults/supervisor.h"
#include "sim/world/byzantine_limits.h"

namespace quorate::sim {

class Operators {
 public:
  Operators(RunState& run, Supervisor& supervisor, const Victims& victims, ByzantineLimits& limits)
      : run_(&run), supervisor_(&supervisor), victims_(&victims), limits_(&limits) {}

  // For the planned fault of this number.
  void change_membership(std::uint32_t number, Rng& rng);
  void transfer_leadership(std::uint32_t number, Rng& rng);
  void replace(std::uint32_t number);
  void bring_newcomer(std::uint32_t number);
  void join(std::uint32_t number);  // of that newcomer; it is asked for until it is done

  // For ambushes.
  void change_members(Node& at, Rng& rng);
  void ask_again(Node& at);  // for the change that was asked for last
  void hand_over(Node& leader, Rng& rng);

  Node* add_node();  // which starts; null if there are too many

 private:
  void ask_for(std::vector<Member> members);
  void change_protocol(std::uint32_t number, Rng& rng);
  [[nodiscard]] const Descriptor& draw_protocol(Rng& rng) const;
  std::optional<std::vector<Member>> draw_members(Rng& rng);
  std::optional<std::vector<Member>> draw_change(Rng& rng);
  std::optional<std::vector<Member>> draw_move(Rng& rng, std::vector<Member> members);
  [[nodiscard]] bool bearable(const std::vector<Member>& members);
  [[nodiscard]] Node* any_node(Rng& rng, bool only_up) const { return run_->main.any_node(rng, only_up); }
  [[nodiscard]] const Membership& membership() const { return run_->main.membership(); }

  RunState* run_;
  Supervisor* supervisor_;
  const Victims* victims_;
  ByzantineLimits* limits_;
  std::optional<std::vector<Member>> wanted_;  // the members that were last asked for
  std::map<std::uint32_t, Node*> newcomers_;   // by fault
};

}  // namespace quorate::sim
