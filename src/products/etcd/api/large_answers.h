// Answers of the KV service that do not fit into memory: they go out in portions (models/etcd/portions.h).
// A call holds one portion at a time, so a client that does not read keeps no other waiting.
#pragma once

#include <memory>

#include "etcd/api/core.h"
#include "etcd/model/portions.h"

namespace quorate::api::etcd {

// `settled`: the caller knows that no command is half done.
[[nodiscard]] models::etcd::Moment moment_of(Core& core, bool settled);

// Both answer the call.
void answer_read(Core& core, const CallPtr& call, std::shared_ptr<models::etcd::Portions> answer);
void answer_write(Core& core, const CallPtr& call, std::shared_ptr<models::etcd::Portions> answer);

}  // namespace quorate::api::etcd
