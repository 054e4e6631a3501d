// The data models as the dashboard browses them. What `served` refers to outlives a subject.
#pragma once

#include <memory>

#include "dashboard/subject.h"
#include "server/service.h"

namespace quorate::api::redis {
class Port;
}

namespace quorate::server {

using SubjectPtr = std::unique_ptr<dashboard::Subject>;

[[nodiscard]] SubjectPtr etcd_subject(const Served& served);
[[nodiscard]] SubjectPtr znode_subject(const Served& served);
[[nodiscard]] SubjectPtr consul_subject(const Served& served);
[[nodiscard]] SubjectPtr redis_subject(const Served& served, api::redis::Port& port);
[[nodiscard]] SubjectPtr ledger_subject(const Served& served);

}  // namespace quorate::server
