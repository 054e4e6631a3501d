// How a member of a Byzantine keyspace begins a new log, where its log or its state is damaged. Nearly every
// write holds a vote, so it keeps none of them: it is forgetful (renewal.h).
//
// That is safe only if it has run no protocol of the other kind since. A replica flushes its state before it
// goes on to one. So its records tell, and without them its state does.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/descriptor.h"
#include "replica/messages.h"
#include "storage/engine.h"

namespace quorate::replica {

// The generation that the node was in; none unless that is known to be Byzantine. The first of `protocols` is
// the configured one. The members are empty where they are the first ones.
[[nodiscard]] std::optional<Charter> charter_in(const std::map<RecordKey, Bytes>& records,
                                                std::span<const Descriptor> protocols);
[[nodiscard]] std::optional<Charter> charter_in(const storage::Reader& state,
                                                std::span<const Descriptor> protocols);

[[nodiscard]] std::expected<std::vector<Write>, std::string> begin_forgetful(Charter charter, NodeId self,
                                                                             const Membership& first);

}  // namespace quorate::replica
