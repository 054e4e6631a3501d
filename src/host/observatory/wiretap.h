// Records the messages of a keyspace that is no replicated log, at the node's links. It runs on the home
// lane, as such keyspaces do.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <string>

#include "observatory/logbook.h"
#include "observatory/reel.h"

namespace quorate::server {

class Wiretap {
 public:
  Wiretap(runtime::Node& node, const Logbook& logbook) : node_(node), logbook_(logbook) {}
  ~Wiretap();
  Wiretap(const Wiretap&) = delete;
  Wiretap& operator=(const Wiretap&) = delete;

  [[nodiscard]] bool can_record(const std::string& keyspace) const { return group_of(keyspace) != nullptr; }
  [[nodiscard]] bool begin_tape(std::uint64_t id, const std::string& keyspace);  // false: too many run
  [[nodiscard]] std::optional<dashboard::Tape> end_tape(std::uint64_t id);

 private:
  struct Running {
    std::string keyspace;
    Reel reel{0};
    std::set<KeyspaceId> channels{};
    std::map<NodeId, NodeId> members{};  // by node
  };

  [[nodiscard]] const node::Stateful* group_of(const std::string& keyspace) const;
  void overhear(dashboard::Take::Kind kind, NodeId node, KeyspaceId channel, const Bytes& frame);

  runtime::Node& node_;
  const Logbook& logbook_;
  std::map<std::uint64_t, Running> running_;
};

}  // namespace quorate::server
