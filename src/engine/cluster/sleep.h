// Keyspaces in which nothing happens fall asleep: no heartbeats, no timers (node/nap.h).
//
// The leader stops first, and tells its followers. Each that has applied as much, and is as idle, stops too.
// If one does not, or says nothing, the leader goes on before that one would start an election.
//
// A request wakes the replica that gets it, and that one's frames wake the others. So a keyspace whose leader
// died in its sleep elects another when it is needed, whatever the pulse says. The pulse only makes that
// happen sooner.
#pragma once

#include <map>
#include <set>

#include "cluster/pulse.h"
#include "cluster/site.h"

namespace quorate::cluster {

class Sleep {
 public:
  Sleep(Site& site, const Pulse& pulse) : site_(&site), pulse_(&pulse) {}

  void tend();
  void timer();
  void on(const Lull& lull);
  void on(const Lulled& lulled);

  void woke(const node::Keyspace& keyspace);
  void doubt(NodeId node);     // wakes the replicas that follow a leader there
  void returned(NodeId node);  // wakes those that lead a replica there, too

 private:
  [[nodiscard]] bool lull(const KeyspaceRow& row, node::Keyspace& keyspace);
  void wake(NodeId leaders_seat);
  void call_leader(const node::Keyspace& follower);
  void set_timer();

  Site* site_;
  const Pulse* pulse_;
  std::map<NodeId, std::set<NodeId>> unanswered_;  // by the seat of a leader here
  Instant answers_due_;
  std::map<NodeId, Instant> calling_;  // followers here that a doubt has woken, and until when they say so
  Instant calls_due_;
};

}  // namespace quorate::cluster
