// A state that somebody else's data begins with, such as that of a ZooKeeper that was here before: nodes and
// sessions as they were, then the zxid to go on from.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "storage/engine.h"
#include "zookeeper/model/draft.h"
#include "zookeeper/model/protocol.h"
#include "zookeeper/model/sessions.h"

namespace quorate::models::znode {

struct SeedNode {
  std::string_view path;
  std::string_view data;  // null or not, as jute has it
  std::vector<Acl> acl;   // none: open to all
  // As ZooKeeper stores it: its cversion counts the children that were ever created, and nothing follows from
  // children.
  Stat stat;
};

class Seed {
 public:
  // An engine in which there is nothing.
  explicit Seed(storage::Engine& engine);

  // Parents before their children; those that every tree has may come as well. False: there is no parent, or
  // it is no path, and nothing was done.
  bool add(const SeedNode& node);
  // Time begins anew for it, as behind a restart. It goes on at whatever connection knows its password.
  void add_session(std::int64_t id, std::int32_t timeout);
  // Nodes of sessions that were not added go, and quotas are counted anew. The highest zxid that anybody has
  // seen; false if a node has a higher one.
  bool finish(std::int64_t zxid);

 private:
  storage::Engine* engine_;
  State state_;
  Sessions sessions_;
  std::int64_t highest_ = 0;
};

}  // namespace quorate::models::znode
