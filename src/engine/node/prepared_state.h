// A backup is restored into a running pool by giving the only founder of a new keyspace a state that was
// prepared in advance (host/backup/restorer.h). Its log must then begin after that state. Else the replicas
// that join later would get the log from its first entry, and never the state.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "core/entry.h"
#include "node/config.h"
#include "storage/engine.h"

namespace quorate::node {

// For a seat with a prepared state and an empty log: makes the seat the only member in `state`, and adds the
// start of the log to `log`. Returns the writes that make this start durable. For any other keyspace it does
// nothing. After a crash before those writes are durable, it gives the same result again.
[[nodiscard]] std::expected<std::vector<Write>, std::string> begin_log_after_state(
    const KeyspaceConfig& config, storage::Engine& state, Recovered& log);

}  // namespace quorate::node
