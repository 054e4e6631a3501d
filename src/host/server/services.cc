#include "server/services.h"

#include <algorithm>
#include <set>
#include <utility>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

#include "backup/restorer.h"
#include "cluster/shard_groups.h"
#include "cluster/witnesses.h"
#include "config/keyspace_text.h"
#include "joining/marks.h"
#include "observatory/observatory.h"
#include "server/far/far_keyspace.h"
#include "server/logless.h"
#include "server/models.h"
#include "server/pool/settings.h"
#include "server/pool/setup.h"
#include "server/when_all.h"

namespace quorate::server {

Services::Services(runtime::Node& node, cluster::Pool* pool, const SpaceWatch& space, const Config& config,
                   const Shares& shares, std::chrono::steady_clock::duration opened_in)
    : node_(node),
      pool_(pool),
      space_(space),
      config_(config),
      shares_(shares),
      opened_in_(opened_in),
      relay_(
          node.context(), [pool](NodeId to, Bytes frame) { pool->tell(to, std::move(frame)); },
          node.incarnation()),
      observatory_(std::make_unique<Observatory>(node, pool, config)) {
  node_.on_keyspace_failed(
      [this](KeyspaceId id, const std::string& reason) { return keyspace_failed(id, reason); });
  if (pool_ == nullptr) return;
  admin_ = std::make_unique<Admin>(node, *pool_, config);
  pool_->listen(this);
  restorer_ = std::make_unique<backup::Restorer>(node, *pool_, config,
                                                 std::bind_front(&Admin::creation, admin_.get()));
}

Services::~Services() {
  node_.on_keyspace_failed(nullptr);
  if (pool_ != nullptr) pool_->listen(nullptr);
  for (const auto& [key, its] : entrances_) {
    if (its.serving) downloads_.service_stops(its.serving->backups);
  }
}

// A keyspace that is dropped and created again is another. One of a file has its door before there is a pool.
Services::Key Services::key_of(const cluster::KeyspaceRow& row) {
  return row.from_file ? runtime::keyspace_id(row.spec.name).value : row.serial;
}

Services::Entrance& Services::entrance(Key key, const std::string& name) {
  const auto [at, fresh] = entrances_.try_emplace(key);
  if (!fresh) return at->second;
  at->second.name = name;
  at->second.door = std::make_unique<Door>(Door::Place{node_.context(), relay_, shares_.descriptors.clients},
                                           key, [this, name, key] { return holders(name, key); });
  return at->second;
}

// Those that are alive first, then those of this zone, and else in turn.
std::vector<NodeId> Services::holders(const std::string& name, Key key) {
  const cluster::Atlas& atlas = pool_->atlas();
  const cluster::KeyspaceRow* row = atlas.keyspace_named(name);
  std::vector<NodeId> nodes;
  if (row == nullptr || key_of(*row) != key) return nodes;
  for (const cluster::Seat& seat : row->seats) {
    const NodeId node = atlas.node_of(seat.id);
    if (cluster::is_witness(atlas.node(node))) continue;
    if (seat.stage == cluster::Stage::voting && node != node_.id() && atlas.has(node)) nodes.push_back(node);
  }
  if (!nodes.empty())
    std::ranges::rotate(nodes, nodes.begin() + static_cast<std::ptrdiff_t>(++turn_ % nodes.size()));
  std::ranges::stable_sort(nodes, {}, [&](NodeId node) {
    return std::pair(pool_->pulse().standing(node), atlas.node(node)->machine.zone != config_.pool.zone);
  });
  return nodes;
}

std::expected<void, std::string> Services::start(std::function<void()> ready) {
  const auto awaited = when_all(node_.context(), [this, ready = std::move(ready)] {
    if (!ending_) ready();
  });
  if (pool_ != nullptr) {
    if (auto apart = check_ports_of_file(pool_->atlas(), node_.id(), config_); !apart) return apart;
  }
  for (const Keyspace& config : config_.keyspaces) {
    const Key key = runtime::keyspace_id(config.name).value;
    Entrance& its = entrance(key, config.name);
    runtime::Keyspace* replica = node_.keyspace(config.name);
    if (replica == nullptr && !stands_alone(config)) continue;  // the pool has moved it
    auto wanted = wanted_config(key, its);
    if (!wanted) {
      return std::unexpected("keyspace '" + config.name +
                             "': with what `keyspace set` has changed: " + wanted.error());
    }
    its.config = std::make_shared<Keyspace>(*std::move(wanted));
    log_overrides(*its.config);
    if (auto served = begin_serving(its, replica, awaited); !served) return served;
  }
  if (pool_ == nullptr) return {};
  if (pool_->founded()) changed();
  const auto lists_nodes = [](const Keyspace& each) { return (*find_data_model(each.model))->lists_nodes; };
  if (std::ranges::any_of(config_.keyspaces, lists_nodes)) watch_nodes();
  return {};
}

void Services::watch_nodes() {
  if (vigil_) return;
  vigil_
      .emplace(node_, *pool_,
               [this](const NodeStates& nodes) {
                 for (const auto& [key, its] : entrances_) {
                   if (!its.serving || its.serving->stopping || !its.serving->lists_nodes) continue;
                   const node::Lane::Visit visit(lane_of(*its.serving));
                   its.serving->service->nodes_are(nodes);
                 }
               })
      .look();
}

std::expected<void, std::string> Services::begin_serving(Entrance& its, runtime::Keyspace* replica,
                                                         std::shared_ptr<void> awaited) {
  const bool seated = replica != nullptr && replica->seated();
  if (seated) its.config->listen_metrics.clear();
  note_files(its);
  its.serving = std::make_unique<Serving>();
  its.serving->config = its.config;
  its.serving->binds_itself = !seated;
  *its.serving->awaited = std::move(awaited);
  return replica != nullptr ? serve(its, *replica, *its.config) : serve_alone(its, *its.config);
}

std::expected<void, std::string> Services::serve(Entrance& its, runtime::Keyspace& replica,
                                                 const Keyspace& config) {
  const node::Lane::Visit visit(replica.lane());
  replica.allow_requests_of(std::max(config.max_request_bytes, config.zookeeper.max_request_bytes));
  const auto managed = [pool = pool_, name = config.name] {
    const cluster::KeyspaceRow* row = pool != nullptr ? pool->atlas().keyspace_named(name) : nullptr;
    return row != nullptr && !(row->from_file && row->pinned);
  };
  Serving& serving = *its.serving;
  serving.lists_nodes = (*find_data_model(config.model))->lists_nodes;
  const bool at_home = &replica.lane() == &node_.lanes().home();  // as the pool is
  const Served served{.node = node_,
                      .keyspace = replica,
                      .node_config = config_,
                      .config = config,
                      .answer_bytes = (replica.seated() ? seat_budget(shares_) : shares_.memory).answers,
                      .descriptors = shares_.descriptors.clients,
                      .opened_in = opened_in_,
                      .door = its.door.get(),
                      .admin = at_home && runs_pool(config, config_) ? admin_.get() : nullptr,
                      .pool = pool_,
                      .managed = managed,
                      .observatory = observatory_.get(),
                      .space = &space_,
                      .reopened = !its.former.empty(),
                      .backups = backups_of(serving, config)};
  serving.replica = &replica;
  if (const Logless* logless = find_logless(config.protocol)) {
    serving.service =
        logless->serve(served.premises(), *node_.stateful().at(node::companion_of(replica.id())));
    return open(serving);
  }
  std::unique_ptr<Service> service =
      config.far.witness ? serve_witness(served) : (*find_data_model(config.model))->serve(served);
  serving.replica = &service->keyspace();
  serving.service = std::move(service);
  return open(serving);
}

std::expected<void, std::string> Services::serve_alone(Entrance& its, const Keyspace& config) {
  const Premises premises{.node = node_,
                          .node_config = config_,
                          .config = config,
                          .io = node_.context(),
                          .answer_bytes = shares_.memory.answers,
                          .descriptors = shares_.descriptors.clients,
                          .observatory = observatory_.get(),
                          .backups = backups_of(*its.serving, config)};
  its.serving->service =
      find_logless(config.protocol)->serve(premises, *node_.stateful().at(node::keyspace_id(config.name)));
  return open(*its.serving);
}

node::Lane& Services::lane_of(const Serving& serving) const {
  return serving.replica != nullptr ? serving.replica->lane() : node_.lanes().home();
}

backup::Access* Services::backups_of(Serving& serving, const Keyspace& config) {
  serving.backups = {.downloads = &downloads_, .restorer = restorer_.get(), .config = &config};
  return &serving.backups;
}

const backup::Access* Services::served_backups(const std::string& keyspace) const {
  for (const auto& [key, its] : entrances_) {
    if (its.name == keyspace && its.serving && !its.serving->stopping && its.serving->backups.has_login)
      return &its.serving->backups;
  }
  return nullptr;
}

std::expected<void, std::string> Services::open(Serving& serving) {
  serving.backups.lane = &lane_of(serving);
  serving.backups.service = serving.service.get();
  if (auto listening = serving.service->listen(); !listening) return listening;
  serving.service->start([awaited = std::weak_ptr(serving.awaited), &home = node_.lanes().home()] {
    home.run([awaited] {
      if (const auto still = awaited.lock()) still->reset();
    });
  });
  return {};
}

void Services::changed() {
  if (ending_) return;
  if (!std::exchange(marked_, true)) joining::mark_as_pooled(config_.data);
  forget_dropped();
  for (const auto& [serial, row] : pool_->atlas().keyspaces()) {
    if (is_shard(row) && !disk_watch_) disk_watch_.emplace(node_, *pool_).look();
    if (serial == cluster::directory_serial || is_shard(row)) continue;
    follow(row);
    tend_agent(entrances_.at(key_of(row)));
  }
}

void Services::tend_agent(Entrance& its) {
  if (its.agent || !its.config || !its.door->is_open()) return;
  if (its.serving && (!its.serving->stopping || its.serving->replaced)) return;
  const auto start_agent = (*find_data_model(its.door->config().model))->start_agent;
  if (start_agent == nullptr) return;
  note_files(its);
  its.agent = start_agent(node_, config_, *its.door);
}

void Services::follow(const cluster::KeyspaceRow& row) {
  Entrance& its = entrance(key_of(row), row.spec.name);
  runtime::Keyspace* replica = pool_->replica(row.serial);
  const cluster::Seat* seat = replica != nullptr ? row.seat(replica->self()) : nullptr;
  if (its.serving && seat != nullptr && seat->stage >= cluster::Stage::retiring) {
    its.serving->replaced = false;
    stop(*its.serving, nullptr);
  }
  if (!its.told || its.told->first != row.spec.settings || its.told->second != row.spec.changes) {
    its.told.emplace(row.spec.settings, row.spec.changes);
    configure(key_of(row), its, keyspace_of(row.spec, config_), false);
  }
  if (!its.config) return;
  const bool binds_itself =
      its.serving && its.serving->binds_itself && (!its.serving->stopping || its.serving->replaced);
  if (!binds_itself && !its.door->is_open()) its.door->open(*its.config);
  const bool begins = !its.serving && seat != nullptr && pool_->may_serve(*seat) && replica->seated() &&
                      !config_.site.witness;
  if (!begins) return;
  its.agent.reset();
  serve_or_report(its, replica);
  if ((*find_data_model(row.spec.model))->lists_nodes) watch_nodes();
}

void Services::stop(Serving& serving, std::function<void()> done) {
  if (done && serving.stopped) return boost::asio::post(node_.context(), std::move(done));
  if (done) {
    serving.when_stopped = [before = std::move(serving.when_stopped), done = std::move(done)] {
      if (before) before();
      done();
    };
  }
  if (std::exchange(serving.stopping, true)) return;
  downloads_.service_stops(serving.backups);
  serving.awaited->reset();
  const node::Lane::Visit visit(lane_of(serving));
  serving.service->shutdown([this, &serving] {
    node_.lanes().home().run([this, &serving] {
      serving.stopped = true;
      if (serving.when_stopped)
        boost::asio::post(node_.context(), std::exchange(serving.when_stopped, nullptr));
    });
  });
}

void Services::closing(runtime::Keyspace& keyspace, std::function<void()> done) {
  const auto at = std::ranges::find_if(entrances_, [&](const auto& each) {
    return each.second.serving && each.second.serving->replica == &keyspace;
  });
  if (at == entrances_.end()) return done();
  at->second.serving->replaced = false;
  stop(*at->second.serving, [this, key = at->first, done = std::move(done)] {
    Entrance& its = entrances_.at(key);
    {
      const node::Lane::Visit visit(lane_of(*its.serving));
      its.serving.reset();
      its.former.clear();
      its.failure.clear();
    }
    done();
    changed();
  });
}

// The port closes at once, so that the next keyspace can have it.
void Services::forget_dropped() {
  std::set<Key> kept;
  for (const auto& [serial, row] : pool_->atlas().keyspaces()) kept.insert(key_of(row));
  for (const Keyspace& config : config_.keyspaces) kept.insert(runtime::keyspace_id(config.name).value);
  for (auto& [key, its] : entrances_) {
    if (its.agent && !kept.contains(key)) its.agent.reset();
  }
  std::erase_if(entrances_, [&](auto& each) {
    if (kept.contains(each.first)) return false;
    if (each.second.serving) each.second.door->shutdown([] {});
    return !each.second.serving;
  });
}

void Services::shutdown(std::function<void()> done) {
  ending_ = true;
  vigil_.reset();
  disk_watch_.reset();
  const auto all = when_all(node_.context(), std::move(done));
  for (auto& [key, its] : entrances_) {
    its.agent.reset();
    its.door->shutdown([all] {});
    if (its.serving) stop(*its.serving, [all] {});
  }
}

std::vector<runtime::Keyspace*> Services::replicas() const {
  std::vector<runtime::Keyspace*> all;
  for (const Keyspace& config : config_.keyspaces) {
    if (runtime::Keyspace* replica = node_.keyspace(config.name)) all.push_back(replica);
  }
  if (pool_ == nullptr) return all;
  for (const auto& [serial, row] : pool_->atlas().keyspaces()) {
    if (runtime::Keyspace* replica = pool_->replica(serial); replica != nullptr && replica->seated())
      all.push_back(replica);
  }
  return all;
}

}  // namespace quorate::server
