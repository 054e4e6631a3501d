// Whom a node is linked to, and whether it or another node was removed.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "net/frame.h"
#include "node/config.h"
#include "node/io.h"
#include "node/keyspace.h"
#include "node/seating.h"
#include "node/tap.h"

namespace quorate::node {

class Roster {
 public:
  Roster(const Config& config, const Keyspaces& keyspaces, Io& io, Tap& tap)
      : config_(&config), keyspaces_(&keyspaces), io_(&io), tap_(&tap) {}

  void note(KeyspaceId group, const Membership& membership) { memberships_[group] = membership; }
  void forget(KeyspaceId group) { memberships_.erase(group); }
  void seat_by(const Seating* seating) { seating_ = seating; }
  void link();  // with all that were noted, and with the nodes of its pool
  [[nodiscard]] const std::map<KeyspaceId, Membership>& memberships() const { return memberships_; }

  // For a node that wants to join.
  [[nodiscard]] std::vector<net::Known> members() const;
  [[nodiscard]] bool has_started(NodeId member) const;

  [[nodiscard]] std::vector<KeyspaceId> removed_from(NodeId node) const;
  // Takes the word of a peer that a keyspace has removed this node. True if it is to be believed by now.
  [[nodiscard]] bool believes(NodeId by, KeyspaceId removed_from);
  // This node is removed from a keyspace. True if that was its last one.
  [[nodiscard]] bool left(KeyspaceId id, const std::string& how_known);

 private:
  [[nodiscard]] bool is_seat(NodeId member) const { return seating_ != nullptr && seating_->is_seat(member); }

  const Config* config_;
  const Keyspaces* keyspaces_;
  Io* io_;
  Tap* tap_;
  const Seating* seating_ = nullptr;
  std::map<KeyspaceId, Membership> memberships_;
  std::set<KeyspaceId> left_;                           // they removed this node
  std::map<KeyspaceId, std::set<NodeId>> say_removed_;  // members that may lie
};

}  // namespace quorate::node
