// Keeps the charter in step with the log that holds it, and proposes what is due. It is all that needs a
// majority: without one the ring stays as it is, and serves on.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <set>

#include "redis/ring/rounds.h"

namespace quorate::eventual {

class Warden {
 public:
  Warden(Site& site, const Peers& peers, const Coordinator& coordinator, const Rounds& rounds)
      : site_(&site), peers_(&peers), coordinator_(&coordinator), rounds_(&rounds) {}

  [[nodiscard]] std::optional<Charter> newer_charter();  // than the site's, in the log here
  void tend();
  // `done`: whether the log has taken it, in time.
  void propose(const Amendment& amendment, std::move_only_function<void(bool)> done = nullptr);
  [[nodiscard]] bool busy() const { return under_way_ != 0; }

 private:
  [[nodiscard]] std::optional<Amendment> due_of_member() const;
  [[nodiscard]] std::optional<Amendment> due_of_leader() const;
  void remove_former();

  Site* site_;
  const Peers* peers_;
  const Coordinator* coordinator_;
  const Rounds* rounds_;
  Bytes read_;
  std::size_t under_way_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::eventual
