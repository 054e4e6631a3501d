// One call of grpc.health.v1.Health/Check (grpc/grpc, doc/health-checking.md).
#pragma once

#include <memory>
#include <string>

#include "consul/api/checks/visit.h"

namespace quorate::api::checks {

// It ends without an error only if the service is SERVING. An empty `service` is the server as a whole.
[[nodiscard]] std::shared_ptr<Dialogue> grpc_dialogue(const std::string& authority,
                                                      const std::string& service, bool tls);

}  // namespace quorate::api::checks
