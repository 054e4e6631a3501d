// A keyspace with Redis's model, served to its clients.
#pragma once

#include <functional>
#include <memory>

#include "admin/hooks.h"
#include "observatory/subjects.h"
#include "server/service.h"

namespace quorate::api::redis {
class Backend;
}

namespace quorate::server {

extern const backup::Format redis_backup;

[[nodiscard]] std::unique_ptr<models::Model> make_redis_model(std::uint64_t answer_bytes);
[[nodiscard]] std::unique_ptr<Service> serve_redis(const Served& served);
[[nodiscard]] std::string redis_objection(const Keyspace& keyspace);  // see DataModel::objection
// With values that merge. It is ready when `serves` says so, whether its log has a leader or not.
using MakeRedisBackend = std::function<std::unique_ptr<api::redis::Backend>(const Served& lasting)>;
using MakeRedisSubject = std::function<SubjectPtr(const Served& lasting, api::redis::Port& port)>;
[[nodiscard]] std::unique_ptr<Service> serve_redis_by(const Served& served, const MakeRedisBackend& backend,
                                                      MakeRedisSubject subject, std::function<bool()> serves,
                                                      admin::Hooks hooks);

}  // namespace quorate::server
