// What a leaf of the verifiable log says of a command's result: a letter for the model, the error, and the
// revision or zxid. The rest of a result may differ between releases, and their trees must not.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/bytes.h"

namespace quorate::server {

using OutcomeOf = std::string (*)(const Bytes& result);
[[nodiscard]] OutcomeOf outcomes_of(std::string_view model);  // null: its leaves hold the command alone

struct EtcdOutcome {
  std::int32_t error = 0;  // models::etcd::Error
  std::int64_t revision = 0;
};
[[nodiscard]] std::optional<EtcdOutcome> etcd_outcome(
    std::string_view outcome);  // nothing for another model's

}  // namespace quorate::server
