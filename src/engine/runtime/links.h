// A node's real links: it connects net::Peers to the node, and knows which key a peer must prove. It also
// owns the parts that use the nodes' own channel (node_channel.h).
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "net/about.h"
#include "net/peers.h"
#include "runtime/delay_line.h"
#include "runtime/keys.h"
#include "runtime/node.h"

namespace quorate::runtime {

[[nodiscard]] std::uint64_t random_number();  // from the system

class DataLossDetector;
class FeatureSurvey;
class PeerFinder;
class ProgressCheck;

class Links final : public net::PeersHandler, public net::AboutSource {
 public:
  Links(boost::asio::io_context& context, const NodeConfig& config, std::shared_ptr<Keys> keys);
  ~Links() override;

  // Records this start beside the log, which must outlive all traffic. It comes before serve().
  [[nodiscard]] std::expected<void, std::string> begin_run(node::Node& node, const NodeConfig& config,
                                                           const node::Store& store, storage::Disk& log_disk,
                                                           const storage::Wal& log);
  [[nodiscard]] std::expected<void, std::string> serve(node::Node& node,
                                                       const std::vector<net::Address>& listen);
  // For a server, between Node::open() and Node::run(): runs only the links, until the peers have had their
  // chance to show that this node has lost data, and for `at_least`. Returns the reason if one has shown it.
  [[nodiscard]] std::expected<void, std::string> await_peers(std::chrono::milliseconds at_least);
  void use_seeds(std::string seeds, bool tls);  // see peer_finder.h
  [[nodiscard]] FeatureSurvey& features() { return *features_; }
  void flush() { peers_.flush(); }
  void stop();
  [[nodiscard]] net::Peers& peers() { return peers_; }
  [[nodiscard]] bool is_up(NodeId peer) const { return up_.contains(peer); }

  [[nodiscard]] std::uint64_t losses_of(NodeId peer) const;  // how often its link has gone down

  // `call` sees each frame that goes or comes; null: nobody does.
  using Overheard = std::function<void(bool sent, NodeId peer, KeyspaceId group, const Bytes& frame)>;
  void overhear(Overheard call) { overheard_ = std::move(call); }
  // The frames of a channel that is no group go to `call`; null: they are dropped again.
  void tune_in(KeyspaceId channel, std::function<void(NodeId, const Bytes&)> call) {
    channel_ = channel;
    listener_ = std::move(call);
  }
  // Exactly these peers are hung up on, and refused. For the buttons of `quorate dev`.
  void cut(std::set<NodeId> peers) {
    cut_ = std::move(peers);
    peers_.check_keys();
  }

  // As node::Io has them.
  void send(NodeId to, KeyspaceId group, Bytes frame);
  void announce(KeyspaceId channel, const Bytes& word);
  void link(const node::Io::Addresses& peers);
  [[nodiscard]] std::string key_of(NodeId member) const { return keys_->of(member); }
  void keep_key(NodeId member, const std::string& key);

 private:
  void received(NodeId from, KeyspaceId keyspace, Bytes frame) override;
  void delay(NodeId from, KeyspaceId keyspace, Bytes frame);
  void take(NodeId from, KeyspaceId keyspace, const Bytes& frame);
  void connection_changed(NodeId peer, bool connected) override;
  [[nodiscard]] std::optional<std::string> wrong_key(NodeId peer, const std::string& key,
                                                     bool dialled) override;
  [[nodiscard]] std::vector<KeyspaceId> removed_from(NodeId peer) const override {
    return node_->roster().removed_from(peer);
  }
  void told_removed(NodeId by, const std::vector<KeyspaceId>& from) override;
  [[nodiscard]] std::vector<net::Known> members() const override { return node_->roster().members(); }
  [[nodiscard]] bool has_started(NodeId member) const override { return node_->roster().has_started(member); }
  [[nodiscard]] net::Hosted hosted() const override;
  [[nodiscard]] std::optional<std::string> misfit(NodeId peer, const net::Hosted& theirs) const override;
  void met(NodeId peer, const net::Hosted& theirs) override;
  [[nodiscard]] net::About about() const override;
  void stop_for_lost_data(const std::string& reason) const;

  boost::asio::io_context& context_;
  node::Node* node_ = nullptr;
  std::shared_ptr<Keys> keys_;
  std::set<NodeId> up_;
  std::map<NodeId, std::uint64_t> losses_;
  std::set<NodeId> cut_;
  Overheard overheard_;
  KeyspaceId channel_;
  std::function<void(NodeId, const Bytes&)> listener_;
  bool unchecked_ = false;  // members or their keys have changed since the links were checked
  std::map<NodeId, DelayLine> delays_;
  net::Peers peers_;
  net::About about_;
  const KeyspaceId node_channel_;
  std::unique_ptr<DataLossDetector> data_loss_;
  std::unique_ptr<ProgressCheck> progress_;
  std::unique_ptr<PeerFinder> finder_;
  std::unique_ptr<FeatureSurvey> features_;
  bool awaiting_peers_ = false;
  std::map<NodeId, std::vector<KeyspaceId>> removals_told_;  // meanwhile; the node hears of them once it runs
};

}  // namespace quorate::runtime
