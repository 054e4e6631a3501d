// Tells before the log that a client's command would be refused, so that it costs no entry.
#pragma once

#include <string_view>

#include "etcd/model/etcd_model.h"

namespace quorate::models::etcd {

// Why the model would refuse the command in its present state: for the caller's rights, or for an alarm.
// Error::none promises nothing, because the model judges again when it applies the command.
[[nodiscard]] Error foreseen_refusal(EtcdModel& model, std::string_view command,
                                     const storage::Reader& state);

}  // namespace quorate::models::etcd
