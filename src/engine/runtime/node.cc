#include "runtime/node.h"

#include <utility>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include "core/codec.h"
#include "core/id_text.h"
#include "runtime/features.h"
#include "runtime/files.h"
#include "runtime/last_stop.h"
#include "runtime/reactors.h"
#include "runtime/real_io.h"

namespace quorate::runtime {
namespace {

// The identity of this start. What the directory has kept counts more than the configuration.
std::expected<Identity, std::string> begin_in(DataDirectory& directory, Identity identity) {
  if (const auto& kept = directory.identity()) {
    if (kept->node != identity.node || kept->cluster != identity.cluster) {
      return std::unexpected("data directory " + directory.path() + " belongs to node " + to_hex(kept->node) +
                             " of cluster " + to_hex(kept->cluster) + ", not to node " +
                             to_hex(identity.node) + " of cluster " + to_hex(identity.cluster));
    }
    if (kept->removed) {
      return std::unexpected("node " + to_hex(kept->node) +
                             " was removed from the cluster for good, and the data directory " +
                             directory.path() + " is of no more use to it");
    }
    identity.initial = kept->initial;
    identity.observers = kept->observers;
    identity.sponsors = kept->sponsors;
  }
  return directory.begin(std::move(identity));
}

node::Config without_io(NodeConfig& config, std::shared_ptr<const Keyring> keys) {
  std::vector<node::GroupConfig> groups;
  groups.reserve(config.participants.size());
  for (auto& each : config.participants) {
    groups.push_back(
        {each.name, [make = std::move(each.make)](node::Node& host, KeyspaceId id, Recovered recovered) {
           return make(dynamic_cast<Node&>(host), id, std::move(recovered));
         }});
  }
  return {.self = config.identity.node,
          .cluster = config.identity.cluster,
          .incarnation = config.identity.incarnation,
          .initial = first_membership(config.identity),
          .sponsors = config.identity.sponsors,
          .addresses = config.addresses,
          .listed_as = config.listed_as,
          .keys = std::move(keys),
          .repair = config.repair,
          .log_bytes = config.log_bytes,
          .reserve_bytes = config.reserve_bytes,
          .tend_interval = std::max<Duration>(config.tend_interval, 1ms),
          .keyspaces = std::move(config.keyspaces),
          .groups = std::move(groups),
          .recall = std::move(config.recall)};
}

}  // namespace

Node::Node(boost::asio::io_context& context, node::Config config, std::unique_ptr<RealIo> io,
           std::unique_ptr<Files> files)
    : node::Node(std::move(config), *io, *files, *io),
      context_(context),
      work_(boost::asio::make_work_guard(context)),
      files_(std::move(files)),
      real_(std::move(io)) {}

Node::~Node() {
  reactors_->stop();
  close();
  real_->stop();
  destroy_groups();
}

std::expected<std::unique_ptr<Node>, std::string> Node::open(boost::asio::io_context& context,
                                                             DataDirectory directory, NodeConfig config) {
  auto identity = begin_in(directory, std::move(config.identity));
  if (!identity) return std::unexpected(identity.error());
  config.identity = std::move(*identity);
  const auto keys = Keys::open(directory.path(), config.identity.node);
  if (!keys) return std::unexpected(keys.error());
  auto last_stop = runtime::applied_at_last_stop(directory.path(), config.identity.cluster,
                                                 config.identity.incarnation - 1);
  auto files = Files::open(std::move(directory), config);
  if (!files) return std::unexpected(files.error());
  auto io = std::make_unique<RealIo>(context, config, *keys, (*files)->log_disk());
  node::Config of_node = without_io(config, *keys);
  of_node.applied_at_last_stop = std::move(last_stop);
  std::unique_ptr<Node> node(new Node(context, std::move(of_node), std::move(io), *std::move(files)));
  node->reactors_ = std::make_unique<Reactors>(*node, *node->real_, config.cores);
  auto step = node->recover();
  if (!step) return std::unexpected(step.error());
  auto log = node->files_->take_log();
  Links& links = node->real_->links();
  step = links.begin_run(*node, config, *node->files_, node->files_->log_disk(), *log);
  if (!step) return std::unexpected(step.error());
  links.features().answer_with([its = node.get(), observed = !config.identity.observers.empty()] {
    auto features = features_of(*its, its->all_keyspaces());
    if (observed) features.push_back({"observers", {}});
    return features;
  });
  step = node->real_->serve(*node, std::move(log), config.listen);
  if (step) step = node->start();
  if (!step) return std::unexpected(step.error());
  return node;
}

std::expected<void, std::string> Node::run() {
  reactors_->run([this] { return stopping_ || halted(); });
  real_->links().flush();
  close();
  if (const auto& reason = halted()) return std::unexpected(*reason);
  flush_states();
  LastStop stop{cluster(), incarnation(), {}};
  for (const auto& [id, keyspace] : all_keyspaces()) {
    if (keyspace->replayed()) stop.applied.emplace(id, keyspace->replica().applied());
  }
  save_last_stop(files_->directory(), stop);
  return {};
}

// An orderly restart has nothing to replay. Where it fails, the log still has everything.
void Node::flush_states() {
  await_flushes();
  for (const auto& [id, keyspace] : all_keyspaces()) {
    if (has_failed(id)) continue;        // its state is not to be trusted
    if (!keyspace->settled()) continue;  // in the midst of a command, which the log has
    // Thousands of small flushes take longer than to replay the log.
    if (keyspace->seated() && keyspace->engine().bytes_unflushed() < (1U << 20U)) continue;
    if (auto flushed = keyspace->engine().flush(); !flushed) {
      spdlog::warn("keyspace {}: {}; the next start replays the log", keyspace->name(), flushed.error().what);
    }
  }
}

void Node::post(std::move_only_function<void()> call) { boost::asio::post(context_, std::move(call)); }

bool Node::is_side_thread() const { return reactors_->is_side_thread(); }

void Node::stop() {
  post([this] { stopping_ = true; });
}

// Also by what a keyspace that has removed this node last was: a member of it may come to another.
std::vector<NodeId> Node::known_at(const std::vector<std::string>& peer_urls,
                                   const Keyspace& keyspace) const {
  std::vector<NodeId> known;
  for (const auto& [id, membership] : roster().memberships()) {
    if (id == keyspace.id()) continue;
    for (const auto& member : membership.members) {
      const auto info = codec::decode<NodeInfo>(member.context);
      if (info && net::share_an_url(info->peer_urls, peer_urls) && !keyspace.once_removed(member.id))
        known.push_back(member.id);
    }
  }
  if (keyspace.byzantine()) {  // f + 1 members must choose the same
    std::string name = to_string(cluster()) + " " + std::to_string(keyspace.generation().number);
    for (const auto& url : peer_urls) name += " " + url;
    known.emplace_back(keyspace_id(name).value >> 1U);  // TOML's numbers have a sign
  }
  return known;
}

Links& Node::wiring() { return real_->links(); }
net::Peers& Node::links() { return real_->links().peers(); }
boost::asio::io_context& Node::context_of(const Keyspace& keyspace) {
  return Reactor::of(keyspace.lane()).context();
}

std::vector<net::Peers::PeerStatus> Node::peers() const {
  lanes().home().claim();
  return real_->links().peers().status();
}

bool Node::is_linked(NodeId peer) const { return real_->links().is_up(peer); }
Durations Node::flush_times() const { return real_->log().flush_times(); }

const Durations& Node::state_flush_times() const {
  lanes().home().claim();
  return real_->background().flush_times();
}

const Durations& Node::state_flush_times_a_mib() const {
  lanes().home().claim();
  return real_->background().flush_times_a_mib();
}

Timers& Node::timers() { return real_->timers(); }

void Node::flush_state(storage::Engine& engine,
                       std::move_only_function<void(const storage::IoResult<void>&)> done) {
  real_->background().flush(engine, Reactor::of(lanes().here()).context(), std::move(done));
}

void Node::await_flushes() { real_->background().await_flushes(); }

void Node::compact_state(storage::Engine& engine, std::function<void(storage::IoResult<void>)> done) {
  real_->background().compact(engine, Reactor::of(lanes().here()).context(), std::move(done));
}

}  // namespace quorate::runtime
