// Brings a copy of one replica's state to the end of its log, as far as the log can be believed.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>

#include "core/descriptor.h"
#include "models/model.h"
#include "recovery/hooks.h"
#include "recovery/node_directory.h"
#include "recovery/scratch.h"

namespace quorate::recovery {

// Where a directory has a replica of a keyspace.
struct ReplicaPlace {
  const NodeDirectory* directory = nullptr;
  std::string node;  // its name
  NodeId member;     // the node's id, or that of its seat
  KeyspaceId group;
  std::string state;
  Membership first_members;  // empty if not known

  [[nodiscard]] const Recovered& log() const { return directory->log_of(group); }
};

// A replica of a replicated log, whose state is copied and not replayed yet.
struct LogCopy {
  ReplicaPlace place;
  std::string state{};  // in the scratch directory
  const Descriptor* protocol = nullptr;
  std::uint64_t generation = 0;
  Epoch epoch{};  // of the last entry, where the protocol's elections compare that
  Index last{};
  bool follows_log = true;  // false: only the state counts

  // Of two copies, the greater one has all that was committed in the other.
  [[nodiscard]] auto rank() const { return std::tuple(generation, epoch, last, follows_log); }
};

// Nothing if the replica holds no data: it is a witness, or has not received a state yet. `unrecorded` is the
// protocol of a log that names none. Throws if the state is damaged, or does not fit the log.
[[nodiscard]] std::optional<LogCopy> look_at(const ReplicaPlace& place, const std::string& unrecorded,
                                             Scratch& scratch);

struct Replayed {
  Index index;
  Membership members;
  std::uint64_t skipped = 0;  // slots without a value, in front of one that was applied
};

// Applies the whole log, and after it what the members with the records `votes` have accepted. The lost
// members may have acknowledged any of that. Each key of `digests` that the replay passes gets the state's
// digest there. Throws if the state turns out to be damaged.
Replayed replay(const LogCopy& copy, std::unique_ptr<models::Model> model, std::span<const Records> votes,
                std::map<Index, Bytes>& digests, const Scratch& scratch);

// The same for the state of a keyspace that is no replicated log (node/stateful.h).
[[nodiscard]] OpenState replay_stateful(const NodeDirectory& directory, KeyspaceId group,
                                        const std::string& state, Scratch& scratch);

}  // namespace quorate::recovery
