// What the stored data of a cluster needs of a release: models, protocols, abilities, and a few features of
// the node itself. They are read from the running keyspaces, so a new one needs no entry in any list.
// server/downgrade.h compares them with what an earlier release knew.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <vector>

#include <boost/asio/steady_timer.hpp>

#include "node/node.h"
#include "runtime/node_channel.h"

namespace quorate::runtime {

// Each feature is named once. `keyspaces` are all logs of the node, also those that a pool has placed there.
[[nodiscard]] std::vector<Feature> features_of(const node::Node& node, const node::Keyspaces& keyspaces);

// Collects the features of this node and of its connected peers, since no node need hold every keyspace.
// All calls belong to the home lane.
class FeatureSurvey {
 public:
  FeatureSurvey(boost::asio::io_context& context, SendNodeMessage tell)
      : context_(context), tell_(std::move(tell)) {}

  void answer_with(std::function<std::vector<Feature>()> own) { own_ = std::move(own); }

  struct Result {
    std::vector<Feature> features;  // with repeats
    std::set<NodeId> silent;        // connected peers that did not answer in time
  };
  using Done = std::move_only_function<void(Result)>;
  void collect(Done done);  // `done` is not called if the node stops first

  // A peer of an earlier release answers no question, so what its handshake tells has to do.
  void met(NodeId peer, const net::Hosted& hosted, bool answers);
  void disconnected(NodeId peer);
  void receive(NodeId from, const NodeMessage& message);

 private:
  struct Open {
    Result result;
    Done done;
    std::unique_ptr<boost::asio::steady_timer> timer;
  };
  void finish(std::uint64_t id);

  boost::asio::io_context& context_;
  SendNodeMessage tell_;
  std::function<std::vector<Feature>()> own_;
  std::set<NodeId> answering_;
  std::map<NodeId, std::vector<Feature>> of_earlier_releases_;
  std::map<std::uint64_t, Open> open_;
  std::uint64_t last_id_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::runtime
