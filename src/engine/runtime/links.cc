#include "runtime/links.h"

#include <algorithm>
#include <random>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/id_text.h"

namespace quorate::runtime {

std::uint64_t random_number() {
  std::random_device device;
  return (static_cast<std::uint64_t>(device()) << 32U) | device();
}

namespace {

net::PeersConfig links_of(const NodeConfig& config, const Keys& keys) {
  net::PeersConfig links = config.links;
  links.self = config.identity.node;
  links.cluster = config.identity.cluster;
  links.instance = random_number();
  links.peer_urls = config.peer_urls;
  links.key = keys.own();
  return links;
}

}  // namespace

Links::Links(boost::asio::io_context& context, const NodeConfig& config, std::shared_ptr<Keys> keys)
    : keys_(std::move(keys)), peers_(context, links_of(config, *keys_), *this) {
  for (const auto& [peer, delay] : config.delays) delays_.try_emplace(peer, context, delay);
}

std::expected<void, std::string> Links::serve(node::Node& node, const std::vector<net::Address>& listen) {
  node_ = &node;
  for (const auto& address : listen) {
    if (auto port = peers_.listen(address); !port) return std::unexpected(port.error());
  }
  return {};
}

std::uint64_t Links::losses_of(NodeId peer) const {
  const auto found = losses_.find(peer);
  return found == losses_.end() ? 0 : found->second;
}

void Links::announce(KeyspaceId channel, const Bytes& word) {
  for (const auto& peer : peers_.status()) {
    if (peer.connected) peers_.send(peer.id, channel, word);
  }
  peers_.flush();
}

void Links::link(const node::Io::Addresses& peers) {
  unchecked_ = true;
  peers_.set_peers(peers);
}

void Links::keep_key(NodeId member, const std::string& key) {
  spdlog::info("peer {}: its key is {}", member.value, key_text(key));
  if (auto kept = keys_->keep(member, key); !kept) spdlog::error("{}", kept.error());
  unchecked_ = true;
}

void Links::received(NodeId from, KeyspaceId keyspace, Bytes frame) {
  const auto line = delays_.find(from);
  if (line == delays_.end()) return take(from, keyspace, frame);
  line->second.pass([this, from, keyspace, frame = std::move(frame)] { take(from, keyspace, frame); });
}

void Links::take(NodeId from, KeyspaceId keyspace, const Bytes& frame) {
  if (std::exchange(unchecked_, false) && peers_.check_keys()) return;  // it may have come by a closed link
  if (listener_ && keyspace == channel_) return listener_(from, frame);
  if (overheard_) overheard_(false, from, keyspace, frame);
  node_->receive(from, keyspace, frame);
}

void Links::connection_changed(NodeId peer, bool connected) {
  node_->lanes().gather();
  if (connected) {
    up_.insert(peer);
    return;
  }
  up_.erase(peer);
  ++losses_[peer];
  const auto line = delays_.find(peer);
  if (line == delays_.end()) return node_->disconnected(peer);
  line->second.pass([this, peer] {
    node_->lanes().gather();
    if (!is_up(peer)) node_->disconnected(peer);
  });
}

// Only nodes of a pool and members of Byzantine keyspaces are held to a key: the others may run release 0.1,
// which has no keys.
std::optional<std::string> Links::wrong_key(NodeId peer, const std::string& key, bool dialled) {
  if (cut_.contains(peer)) return "the link was cut from the dashboard";
  const node::Seating* pool = node_->seating();
  if (const std::string listed = pool != nullptr ? pool->key_of(peer) : ""; !listed.empty() && listed != key)
    return "node " + to_hex(peer) +
           " has not proven the key that the pool has for it: its node.key was replaced";
  const bool bound = std::ranges::any_of(node_->keyspaces(), [&](const Keyspace* each) {
    return each->byzantine() && (std::ranges::count(each->counting(), peer) != 0 ||
                                 each->status().membership.find(peer) != nullptr);
  });
  if (!bound) return std::nullopt;
  const std::string node = "node " + to_string(peer);
  if (key.empty()) return node + " has proven no key, and a Byzantine protocol needs one: upgrade it";
  if (keys_->of(peer).empty()) {
    node_->lanes().gather();
    if (auto read = keys_->read(); !read) return read.error();
  }
  const std::string known = keys_->of(peer);
  if (known == key) return std::nullopt;
  if (!known.empty())
    return node + " shows the key " + key_text(key) + ", and member.keys has " + key_text(known) + " for it";
  // Anybody can dial in a member's name. Only the member answers at its address.
  if (!dialled) return "the key of " + node + " is not known until it has been reached at its own address";
  node_->keep_key(peer, key);
  return std::nullopt;
}

}  // namespace quorate::runtime
