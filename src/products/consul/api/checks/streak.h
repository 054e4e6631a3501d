// A check's thresholds: how many like results in a row it takes to change its status.
#pragma once

#include <cstdint>
#include <optional>

#include "consul/api/checks/definition.h"

namespace quorate::api::checks {

class Streak {
 public:
  // The status to report; nothing while the streak is too short. As in Consul, a warning is a success, and
  // the first result counts at once.
  [[nodiscard]] std::optional<Status> note(const Definition& definition, Status found) {
    if (found != Status::critical) {
      failures_ = 0;
      return ++successes_ >= definition.success_before_passing ? std::optional(found) : std::nullopt;
    }
    successes_ = 0;
    if (++failures_ >= definition.failures_before_critical) return Status::critical;
    const bool warns =
        definition.failures_before_warning != 0 && failures_ >= definition.failures_before_warning;
    return warns ? std::optional(Status::warning) : std::nullopt;
  }

 private:
  std::uint64_t successes_ = UINT32_MAX;
  std::uint64_t failures_ = UINT32_MAX;
};

}  // namespace quorate::api::checks
