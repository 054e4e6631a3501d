// Decides for every model whether a keyspace takes new data. It does not when its quota is reached, or when
// the disk of any of its members is nearly full: each member stores what any of them takes. So a node that is
// low on space tells the nodes that it is linked to, once a second. Release 0.3 drops those frames.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "runtime/node.h"
#include "server/service.h"

namespace quorate::server {

class SpaceWatch final : public node::Group {
 public:
  // `made` is set when the node opens.
  static void add_to(runtime::NodeConfig& node, SpaceWatch*& made);
  SpaceWatch(runtime::Node& node, KeyspaceId id) : node_(node), id_(id) {}

  [[nodiscard]] std::set<NodeId> full_nodes() const;  // this one too; for any thread

  void start() override {}
  void receive(NodeId from, const Bytes& frame) override;
  void timer(TimerId id) override;
  void persisted(Ticket /*upto*/) override {}
  bool turn() override;
  void close() override {}

 private:
  void announce();
  void forget_and_rearm();

  runtime::Node& node_;
  KeyspaceId id_;
  bool low_ = false;  // as last announced
  bool timer_set_ = false;
  std::atomic<bool> any_ = false;  // spares each write the lock
  mutable std::mutex mutex_;
  std::map<NodeId, Instant> full_until_;
};

// Why a request that adds data is refused; empty if it is not. Deletions and reads must go on regardless.
// `used` gives the bytes that count against the quota, and is called only if there is one.
[[nodiscard]] std::string why_no_room(const Served& served, const std::function<std::uint64_t()>& used);
// The same where no replicated log has the members. It looks at this node's disk alone.
[[nodiscard]] std::string why_no_room(const Premises& premises, const std::function<std::uint64_t()>& used);

}  // namespace quorate::server
