// A learner serves clients as any follower does. But a new one may need long to fetch the state, and a write
// that times out meanwhile is one that no client can safely repeat. So until then it sends clients away.
#pragma once

#include "api/etcd/backend.h"
#include "api/etcd/errors.h"
#include "api/etcd/metadata.h"

namespace quorate::api::etcd {

// A member publishes its name through the log, so it sees the name once it has caught up.
[[nodiscard]] inline bool still_joining(Backend& backend) {
  const auto head = backend.head();
  return head.learner && !backend.model().published().contains(head.self);
}

// Go clients try another endpoint only if the code is the one of their own release.
[[nodiscard]] inline Status sent_elsewhere(const http::Call& call) {
  const auto version = client_version(call);
  const bool before_3_6 = version.empty() || (version.size() == 3 && version < "3.6");
  return {before_3_6 ? Code::unavailable : Code::failed_precondition, fault::not_for_learners.text};
}

}  // namespace quorate::api::etcd
