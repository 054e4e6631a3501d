// What a call says beside its request. gRPC has metadata for that. The JSON gateway takes the same in fields
// named Grpc-Metadata-NAME.
#pragma once

#include <string_view>

#include "http/rpc.h"

namespace quorate::api::etcd {

[[nodiscard]] std::string_view token_of(const http::Call& call);  // empty: none
[[nodiscard]] bool requires_leader(const http::Call& call);
[[nodiscard]] std::string_view client_version(const http::Call& call);  // such as "3.5"; empty: not told

}  // namespace quorate::api::etcd
