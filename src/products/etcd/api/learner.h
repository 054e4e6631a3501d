// A learner serves clients as any follower does. But a new one may need long to fetch the state, and a write
// that times out meanwhile is one that no client can safely repeat. So until then it sends clients away.
#pragma once

#include "etcd/api/backend.h"
#include "etcd/api/errors.h"
#include "etcd/api/metadata.h"

namespace quorate::api::etcd {

class Joining {
 public:
  explicit Joining(Backend& backend) : backend_(backend) {}

  // Ok if the call is to be served.
  [[nodiscard]] Status admit(const http::Call& call) {
    if (over_) return {};
    const auto head = backend_.head();
    const bool votes = !head.learner && backend_.status().membership.find(head.self) != nullptr;
    // A member publishes its name through the log, so it sees the name once it has caught up.
    over_ = votes || backend_.model().published().contains(head.self);
    if (over_ || served_meanwhile(call.method().path)) return {};
    // A new member learns its role last. Until then it lets those wait who would not go elsewhere: only Go
    // clients do, and they tell their version.
    const auto version = client_version(call);
    if (!head.learner && version.empty()) return {};
    // They go only if the code is the one of their own release.
    const bool before_3_6 = version.empty() || (version.size() == 3 && version < "3.6");
    return {before_3_6 ? Code::unavailable : Code::failed_precondition, fault::not_for_learners.text};
  }

 private:
  // Clients repeat a Range that times out.
  static bool served_meanwhile(std::string_view method) {
    return method == "/etcdserverpb.KV/Range" || method.starts_with("/etcdserverpb.Maintenance/S") ||
           method == "/etcdserverpb.Cluster/MemberList" || method.starts_with("/grpc.health");
  }

  Backend& backend_;
  bool over_ = false;
};

}  // namespace quorate::api::etcd
