// What administrators and members ask of the etcd store beside keys and leases: users, roles, alarms, and who
// the members are. None of it changes a revision. It is judged by the replicas' digests, also across
// snapshots and restarts. Nobody is root, so users never come into force, and no alarm is raised.
#pragma once

#include "core/bytes.h"
#include "core/rng.h"

namespace quorate::sim {

[[nodiscard]] Bytes draw_etcd_administration(Rng& rng);

}  // namespace quorate::sim
