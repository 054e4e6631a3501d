// Makes a node hold what its copy of the atlas says: it opens the replicas of its seats, and erases those of
// seats that are gone.
#pragma once

#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "cluster/calls.h"
#include "cluster/site.h"

namespace quorate::cluster {

// What the node opens at its start (node::Recall).
[[nodiscard]] std::expected<node::Recall::Placed, std::string> placed_by(const Config& config, Atlas atlas);

class Hosting {
 public:
  Hosting(Site& site, Calls& calls) : site_(&site), calls_(&calls) {}

  void start();                                         // takes over what the node has opened
  [[nodiscard]] bool settle();                          // true if a replica was opened or closed
  [[nodiscard]] bool failed(node::Keyspace& keyspace);  // as node::Seating has it
  void tend();  // asks for other seats in the place of those that have stopped
  [[nodiscard]] std::vector<Serial> stopped() const;

 private:
  enum class Phase : std::uint8_t { open, failing, closing, released, stopped };
  struct Held {
    Serial serial = 0;
    NodeId member;
    std::string state;
    Phase phase = Phase::open;
    bool reported = false;  // a Fail is on its way
  };

  void hold(const KeyspaceRow& row, NodeId member, node::Keyspace* keyspace);
  void open(const KeyspaceRow& row, NodeId seat);
  [[nodiscard]] bool is_wanted(const Held& held) const;
  [[nodiscard]] bool let_go();
  [[nodiscard]] bool take_up();
  void close(KeyspaceId id, Held& held);

  Site* site_;
  Calls* calls_;
  std::map<KeyspaceId, Held> held_;
  std::set<Serial> holds_;             // of those
  std::set<KeyspaceId> failed_early_;  // before they were held
  Version taken_up_ = 0;               // no row up to this one has a seat here that is not held
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::cluster
