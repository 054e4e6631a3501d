// The data models as the dashboard browses them. What `served` refers to outlives a subject.
#pragma once

#include <memory>

#include "dashboard/subject.h"
#include "server/service.h"

namespace quorate::api::redis {
class Port;
}

namespace quorate::eventual {
class Group;
}

namespace quorate::models::ethereum {
class Books;
}

namespace quorate::server {

class Sharding;

using SubjectPtr = std::unique_ptr<dashboard::Subject>;

[[nodiscard]] SubjectPtr etcd_subject(const Served& served, Sharding& sharding);
[[nodiscard]] SubjectPtr znode_subject(const Served& served);
[[nodiscard]] SubjectPtr consul_subject(const Served& served);
[[nodiscard]] SubjectPtr redis_subject(const Served& served, api::redis::Port& port);
[[nodiscard]] SubjectPtr gossip_subject(const Keyspace& config, const eventual::Group& group,
                                        api::redis::Port& port);
// `more` tells of a chain what the dashboard knows of any log.
[[nodiscard]] SubjectPtr ledger_subject(const Keyspace& config, const models::ethereum::Books& books,
                                        std::function<void(dashboard::Replica&)> more = nullptr);

}  // namespace quorate::server
