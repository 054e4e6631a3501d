// `protocol = "auto"`. The protocols with a lasting leader all commit in one round trip, and `quorate sim
// far` finds no link on which one of them beats another. One that agrees slot by slot takes two round trips.
// So there is one change that pays, and none leads back.
#pragma once

#include <optional>
#include <string>

#include "core/descriptor.h"
#include "replica/far/chart.h"
#include "replica/far/settings.h"

namespace quorate::replica {

class Chooser {
 public:
  // Whether to change to the usual protocol now. `agreed`: every member is heard, and lets the leader choose.
  [[nodiscard]] bool look(Instant now, const Far& far, const Chart& chart, const Descriptor& runs,
                          bool agreed);
  void forget() { since_.reset(); }
  [[nodiscard]] const std::string& reason() const { return reason_; }

 private:
  std::optional<Instant> since_;  // a change would pay
  std::string reason_;
};

}  // namespace quorate::replica
