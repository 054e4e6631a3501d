#include "runtime/links.h"

#include <algorithm>
#include <random>
#include <utility>

#include <spdlog/spdlog.h>

#include "core/codec.h"
#include "core/id_text.h"
#include "runtime/data_loss.h"
#include "runtime/features.h"
#include "runtime/peer_finder.h"
#include "runtime/progress_check.h"
#include "runtime/reactor.h"
#include "storage/wal_position.h"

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
    : context_(context),
      keys_(std::move(keys)),
      peers_(context, links_of(config, *keys_), *this),
      about_{node::keyspace_id(config.identity.token).value, false, config.peer_urls},
      node_channel_(node::keyspace_id(node_channel_name)) {
  for (const auto& [peer, delay] : config.delays) delays_.try_emplace(peer, context, delay);
}

Links::~Links() = default;

std::expected<void, std::string> Links::begin_run(node::Node& node, const NodeConfig& config,
                                                  const node::Store& store, storage::Disk& log_disk,
                                                  const storage::Wal& log) {
  const Identity& identity = config.identity;
  auto progress = Progress::begin(store.log_directory(), identity, keys_->own(), random_number(),
                                  storage::last_durable_batch(log));
  if (!progress) return std::unexpected(progress.error());
  auto marks = PeerMarks::open(log_disk, identity);
  if (!marks) return std::unexpected(marks.error());
  const SendNodeMessage tell = [this](NodeId to, const NodeMessage& message) {
    peers_.send(to, node_channel_, codec::encode(message));
  };
  ProgressCheck::Host host{
      .tell = tell,
      .transmit = [this](NodeId to, KeyspaceId group,
                         Bytes frame) { peers_.send(to, group, std::move(frame)); },
      .deliver = [this](NodeId from, KeyspaceId group, Bytes frame) { delay(from, group, std::move(frame)); },
      .last_batch = [&log] { return storage::last_durable_batch(log); },
      .contradicted =
          [this](NodeId witness, Progress::Verdict verdict) {
            if (const auto reason = data_loss_->judge_mark(witness, verdict)) stop_for_lost_data(*reason);
          },
      .peer_urls = config.peer_urls};
  data_loss_ = std::make_unique<DataLossDetector>(node, identity, store.directory(), store.log_directory());
  progress_ = std::make_unique<ProgressCheck>(context_, *std::move(progress), *std::move(marks),
                                              std::move(host), identity.incarnation == 1);
  finder_ = std::make_unique<PeerFinder>(context_, node, peers_, tell);
  features_ = std::make_unique<FeatureSurvey>(context_, tell);
  return {};
}

std::expected<void, std::string> Links::serve(node::Node& node, const std::vector<net::Address>& listen) {
  node_ = &node;
  for (const auto& address : listen) {
    if (auto port = peers_.listen(address); !port) return std::unexpected(port.error());
  }
  return {};
}

// The server has not yet told the node what to do when it is removed, so the node gets no news meanwhile.
std::expected<void, std::string> Links::await_peers(std::chrono::milliseconds at_least) {
  const auto until = std::chrono::steady_clock::now() + at_least;
  awaiting_peers_ = true;
  progress_->pause(true);
  while (!node_->halted() && (progress_->waits_for_peers() || std::chrono::steady_clock::now() < until)) {
    context_.run_one_for(std::chrono::milliseconds(20));
    peers_.flush();
  }
  if (const auto& reason = node_->halted()) return std::unexpected(*reason);
  static_cast<Reactor&>(node_->io()).post([this] {
    awaiting_peers_ = false;
    progress_->pause(false);
    for (const auto& [by, from] : std::exchange(removals_told_, {})) node_->told_removed(by, from);
  });
  return {};
}

void Links::use_seeds(std::string seeds, bool tls) { finder_->use_seeds(std::move(seeds), tls); }

void Links::stop() {
  delays_.clear();
  peers_.stop();
  finder_.reset();
  features_.reset();
  progress_.reset();
}

void Links::stop_for_lost_data(const std::string& reason) const {
  if (node_->halted()) return;
  progress_->stop();
  if (const auto marked = progress_->progress().mark_outdated(reason); !marked)
    spdlog::error("{}", marked.error());
  node_->halt(reason);
}

void Links::told_removed(NodeId by, const std::vector<KeyspaceId>& from) {
  if (!awaiting_peers_) return node_->told_removed(by, from);
  removals_told_[by] = from;
}

net::Hosted Links::hosted() const {
  net::Hosted own = node_->fit().hosted();
  own.protocols.emplace_back(node_channel_name);
  return own;
}

// This comes before the keys are proven, because a pool hangs up on a node that has lost its key.
std::optional<std::string> Links::misfit(NodeId peer, const net::Hosted& theirs) const {
  const auto reason = progress_->remembers(peer) ? std::nullopt : data_loss_->judge_caller(peer, theirs);
  if (!reason) return node_->fit().misfit(peer, theirs);
  stop_for_lost_data(*reason);
  return "node " + to_hex(node_->id()) + " has lost its data, and stops";
}

void Links::met(NodeId peer, const net::Hosted& theirs) {
  const bool reads_node_channel = std::ranges::count(theirs.protocols, node_channel_name) != 0;
  progress_->met(peer, reads_node_channel);
  features_->met(peer, theirs, reads_node_channel);
  node_->fit().met(peer, theirs);
}

net::About Links::about() const {
  return {about_.cluster_name_hash, node_->seating() != nullptr, about_.peer_urls};
}

void Links::send(NodeId to, KeyspaceId group, Bytes frame) {
  if (overheard_) overheard_(true, to, group, frame);
  if (progress_) progress_->send(to, group, std::move(frame));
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
  if (!progress_) return;  // the links have stopped
  std::set<NodeId> ids;
  for (const auto& [id, urls] : peers) ids.insert(id);
  progress_->expect(std::move(ids));
  finder_->link(peers);
}

void Links::keep_key(NodeId member, const std::string& key) {
  spdlog::info("peer {}: its key is {}", member.value, key_text(key));
  if (auto kept = keys_->keep(member, key); !kept) spdlog::error("{}", kept.error());
  unchecked_ = true;
}

void Links::received(NodeId from, KeyspaceId keyspace, Bytes frame) {
  data_loss_->note_frame(keyspace);
  if (keyspace != node_channel_) return progress_->receive(from, keyspace, std::move(frame));
  const auto message = codec::decode<NodeMessage>(frame);
  if (!message) return;  // a later release may know more kinds
  progress_->receive(from, *message);
  if (std::holds_alternative<ProgressMark>(*message)) return;
  finder_->receive(from, *message);
  features_->receive(from, *message);
}

void Links::delay(NodeId from, KeyspaceId keyspace, Bytes frame) {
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
  progress_->connection_changed(peer, connected);
  finder_->connection_changed(peer, connected);
  if (connected) {
    up_.insert(peer);
    return;
  }
  up_.erase(peer);
  features_->disconnected(peer);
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
