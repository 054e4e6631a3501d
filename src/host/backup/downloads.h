// Gives the backup of any keyspace of the cluster, from the replica at this node or, over the pool's links,
// from one at another node. So an operator needs one address and one login for all keyspaces. It runs on the
// home lane.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include <boost/describe.hpp>

#include "backup/access.h"
#include "backup/stream.h"
#include "cluster/pool.h"
#include "runtime/node.h"

namespace quorate::backup {

struct Request {
  std::string keyspace{};
  bool without_quorum = false;
  // The cluster let the caller in without a login. Such a caller does not get a keyspace that has a login of
  // its own.
  bool anonymous = true;
};
BOOST_DESCRIBE_STRUCT(Request, (), (keyspace, without_quorum, anonymous))

class Downloads {
 public:
  // Returns the keyspace of that name if this node serves it, else null.
  using Find = std::function<const Access*(const std::string& keyspace)>;

  Downloads(runtime::Node& node, cluster::Pool* pool, Find find);
  ~Downloads();
  Downloads(const Downloads&) = delete;
  Downloads& operator=(const Downloads&) = delete;

  // Tries one replica after another until one gives the first bytes. The stream must be destroyed before this
  // object.
  [[nodiscard]] StreamPtr open(const Request& request);

  [[nodiscard]] bool receive(NodeId from, const Bytes& frame);  // false: the frame is not about a backup
  void link_lost(NodeId node);
  void service_stops(const Access& access);  // ends the backups that it gives

 private:
  class Local;
  class Remote;
  struct Lent;  // to another node

  [[nodiscard]] std::vector<NodeId> other_holders(const std::string& keyspace) const;
  void lend(NodeId to, std::uint64_t id, const Request& request);
  void send_next(NodeId to, std::uint64_t id);
  void expire_later(NodeId to, std::uint64_t id, const std::shared_ptr<Lent>& lent);

  runtime::Node& node_;
  cluster::Pool* pool_;
  Find find_;
  std::set<Local*> locals_;
  std::map<std::uint64_t, Remote*> remotes_;
  std::map<std::pair<NodeId, std::uint64_t>, std::shared_ptr<Lent>> lent_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::backup
