// A tree as ZooKeeper has it in memory when it starts: from a snapshot, and the transactions behind it. A
// snapshot is taken while all goes on, so it may hold what transactions behind it did already: they are
// carried out once more, as far as they still can.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "zookeeper/model/acl.h"
#include "zookeeper/model/seed.h"
#include "zookeeper/takeover/records.h"

namespace quorate::server::takeover::zookeeper {

class PastTree {
 public:
  struct Node {
    std::optional<std::string> data;  // none: null
    std::optional<StoredAcl> acl;     // none: the snapshot did not have it
    StoredStat stat;
  };

  using Nodes = std::map<std::string, Node, std::less<>>;

  PastTree();  // what every tree has

  void put(std::string_view path, Node node);  // of a snapshot
  void put_session(std::int64_t id, std::int32_t timeout) { sessions_[id] = timeout; }
  // False if that is no transaction that any ZooKeeper writes.
  [[nodiscard]] bool apply(const TxnHeader& header, std::string_view body);

  [[nodiscard]] const Nodes& nodes() const { return nodes_; }
  [[nodiscard]] const std::map<std::int64_t, std::int32_t>& sessions() const { return sessions_; }

  [[nodiscard]] std::int64_t highest_zxid() const;  // that a node knows

  [[nodiscard]] std::optional<std::string> flaw() const;  // names a node that can not be taken over

  // What lives of it after a restart; with its last zxid. A node whose access list is unknown is
  // closed to all but the super user. It must have no flaw.
  void plant(Seed& seed, std::int64_t zxid) const;

 private:
  struct New {
    std::string_view path;
    std::string_view data;
    const std::vector<Acl>& acl;
    std::int64_t owner;
    std::int32_t parent_cversion;
  };
  Node* find(std::string_view path);
  bool create(const TxnHeader& header, std::string_view body);
  void add(const TxnHeader& header, const New& made);
  void remove(std::string_view path, std::int64_t zxid);
  void forget(Nodes::iterator first, Nodes::iterator last);
  void end_session(const TxnHeader& header, std::string_view body);
  bool apply_parts(const TxnHeader& header, std::string_view body);

  Nodes nodes_;
  std::map<std::int64_t, std::int32_t> sessions_;                          // with their time-outs
  std::map<std::int64_t, std::set<std::string, std::less<>>> ephemerals_;  // of each session
};

}  // namespace quorate::server::takeover::zookeeper
