// Brings a request to a replica of its keyspace, at this node or another. A command goes to a second replica
// only when the first has said that nothing happened. So it takes effect once at most, since links repeat no
// frame.
#pragma once

#include <functional>
#include <map>

#include "cluster/pulse.h"
#include "cluster/site.h"

namespace quorate::cluster {

void carry_out(node::Keyspace& keyspace, Asked ask, replica::Done done);  // on its lane

class Router {
 public:
  struct Route {
    Serial keyspace = 0;
    Asked::Kind kind = Asked::Kind::command;
    Bytes request{};
    Duration patience = 5s;
    NodeId only_at{};  // none: any node with a replica
  };
  // It may run within a keyspace. `no_leader`: no replica took the request in time.
  using Routed = std::move_only_function<void(replica::Outcome<Bytes> result, NodeId by)>;

  Router(Site& site, const Pulse& pulse) : site_(&site), pulse_(&pulse) {}

  void route(Route route, Routed done);
  void on(NodeId from, Asked ask);
  void on(NodeId from, Told told);
  void link_lost(NodeId node);
  void timer();
  void close();

 private:
  struct Open {
    Route route;
    Routed done;
    Instant deadline;
    Instant again_at{};
    NodeId at{};  // that has not answered; none: it waits to be sent again
    std::size_t tries = 0;
  };

  void send(Open open);
  [[nodiscard]] NodeId choose(Open& open) const;
  void put_off(Open open);

  Site* site_;
  const Pulse* pulse_;
  std::map<std::uint64_t, Open> open_;  // each try has an id of its own
  std::map<NodeId, Instant> cut_off_;   // until when they are asked last: the pulse takes longer to tell
  std::uint64_t last_id_ = 0;
  bool timer_set_ = false;
};

}  // namespace quorate::cluster
