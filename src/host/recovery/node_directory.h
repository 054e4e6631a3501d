// The data directory of a stopped node, read without changing anything in it.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "cluster/atlas.h"
#include "core/entry.h"
#include "runtime/identity.h"

namespace quorate::recovery {

struct Location {
  std::string data;
  std::string log{};  // empty: below `data`

  [[nodiscard]] std::string log_path() const { return log.empty() ? data + "/log" : log; }
};

// Keeps a node from starting in the directory. It throws if one runs there. Unlike a node's own lock, it
// writes nothing, so it also works on a read-only mount.
class DirectoryLock {
 public:
  explicit DirectoryLock(const std::string& directory);
  DirectoryLock(const DirectoryLock&) = delete;
  DirectoryLock& operator=(const DirectoryLock&) = delete;
  ~DirectoryLock();

 private:
  int file_ = -1;
};

struct NodeDirectory {
  // Throws if there is no node's data, or if the log is missing and not `log_may_be_lost`.
  [[nodiscard]] static NodeDirectory read(const Location& location, bool log_may_be_lost);

  [[nodiscard]] const Recovered& log_of(KeyspaceId group) const;  // empty if there is none
  [[nodiscard]] bool holds_state(const std::string& state) const;
  [[nodiscard]] std::string state_path(const std::string& state) const {
    return location.data + "/state/" + state;
  }

  Location location;
  runtime::Identity identity{};
  std::map<KeyspaceId, Recovered> logs{};
  // Why the log can not be read; empty if it can. `logs` then has only the records that could be saved.
  std::string damage{};
  std::vector<std::string> states{};
  cluster::Atlas atlas{};  // of version 0 if the node was in no pool
};

}  // namespace quorate::recovery
