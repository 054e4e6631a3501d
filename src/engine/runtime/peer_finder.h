// Finds the nodes of a pool whose addresses have changed.
//
// A pool lists each node's address, and a node that has moved corrects its own entry. That needs a quorum,
// which there is not if most nodes have moved at once. So while a peer is missing, a node asks its seeds who
// they are, and asks a connected peer where the missing ones are. What it hears is only one more address to
// try: whoever answers there must still prove the key that the pool has for that node.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "net/peers.h"
#include "node/node.h"
#include "runtime/node_channel.h"

namespace quorate::runtime {

class PeerFinder {
 public:
  PeerFinder(boost::asio::io_context& context, node::Node& node, net::Peers& links, SendNodeMessage tell);

  void use_seeds(std::string seeds, bool tls);     // as net/seeds.h takes them
  void link(const node::Io::Addresses& recorded);  // dials these, and what was heard of the same nodes
  void connection_changed(NodeId peer, bool connected);
  void receive(NodeId from, const NodeMessage& message);

 private:
  [[nodiscard]] bool has_known_key(NodeId peer) const;
  void hear(NodeId peer, const std::vector<std::string>& peer_urls);
  void dial();
  void search_later();
  void search();
  void ask_seeds();

  node::Node& node_;
  net::Peers& links_;
  SendNodeMessage tell_;
  std::string seeds_;
  bool seeds_use_tls_ = false;
  bool resolving_seeds_ = false;
  node::Io::Addresses recorded_;
  node::Io::Addresses heard_;      // only what differs from recorded_
  node::Io::Addresses announced_;  // by the connected peers themselves
  std::set<NodeId> connected_;
  std::size_t searches_ = 0;  // since a peer came or went
  bool timer_set_ = false;
  boost::asio::steady_timer timer_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::runtime
