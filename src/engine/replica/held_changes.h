// Changes of members that wait at the leader, whatever the protocol: until another one that is under way has
// ended, and until it shows that they do not end the cluster.
//
// Any change is safe, but where too few of the new voters live nothing is committed any more, and no further
// change either, that would take it back. So a majority of those who are to vote must have sent something
// since the change was asked for; all members answer their leader all the time. Learners do not count, who
// leaves does not, and one that never was a member is not there yet. A cluster of one may become two all the
// same: the second starts as a member, or never.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <vector>

#include "core/replicated_log.h"
#include "replica/common.h"
#include "replica/runner.h"

namespace quorate::replica {

class HeldChanges {
 public:
  // Told of a change that waited, and comes to nothing.
  using Ended = std::function<void(std::uint64_t id, replicated_log::Refusal why)>;
  HeldChanges(Common& common, Runner& runner, Ended ended)
      : common_(common), runner_(runner), ended_(std::move(ended)) {}

  // Asks the protocol, at once or when it may be.
  std::optional<replicated_log::Refused> ask(Env& env, replicated_log::Reconfigure change, bool unchecked);
  void pump(Env& env);
  void heard_from(NodeId node) {
    for (auto& held : held_) held.heard.insert(node);
  }
  [[nodiscard]] bool holds(std::uint64_t id) const;
  [[nodiscard]] bool idle() const { return held_.empty(); }

 private:
  struct Held {
    replicated_log::Reconfigure change;
    bool unchecked = false;
    Instant deadline;
    std::set<NodeId> heard = {};  // who sent anything since
  };
  std::optional<replicated_log::Refused> pass_on(Env& env, replicated_log::Reconfigure change);
  [[nodiscard]] bool may_pass(const Held& held) const;
  [[nodiscard]] bool enough_answer(const Held& held) const;

  Common& common_;
  Runner& runner_;
  Ended ended_;
  std::vector<Held> held_;
};

}  // namespace quorate::replica
