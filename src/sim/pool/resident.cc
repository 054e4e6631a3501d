#include "sim/pool/resident.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "registry/pool.h"
#include "registry/registry.h"
#include "sim/kernel/draw.h"
#include "sim/pool/scene.h"
#include "sim/workloads/register_model.h"

namespace quorate::sim::pool {
namespace {

// Registers that show the judge each state that they pass through.
class Watched final : public models::Model {
 public:
  Watched(Judge& judge, std::string name) : judge_(&judge), name_(std::move(name)) {}

  void open(storage::Engine& state) override { inner_->open(state); }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override {
    return inner_->apply(command, txn);
  }
  void committed(Index index) override { judge_->applied(name_, index, inner_->digest()); }
  std::optional<Bytes> periodic(const models::ClockReading& /*now*/) override { return std::nullopt; }
  Bytes query(const Bytes& request) override { return inner_->query(request); }
  [[nodiscard]] Bytes digest() const override { return inner_->digest(); }

 private:
  Judge* judge_;
  std::string name_;
  std::unique_ptr<models::Model> inner_ = make_register_model();
};

}  // namespace

Resident::Resident(Scene& scene, Machine& machine) : scene_(&scene), machine_(&machine) {
  machine.host_all(*this);
}

bool Resident::is_founder() const { return id().value <= scene_->plot.founders; }

cluster::Machine Resident::description() const {
  const std::uint32_t zones = scene_->plot.zones;
  return {.name = "n" + to_string(id()),
          .zone = zones == 0 ? "" : fmt::format("z{}", id().value % zones),
          .peer_urls = {fmt::format("http://n{}:2380", id().value)},
          .key = "key " + to_string(id())};
}

node::KeyspaceConfig Resident::keyspace_config(const std::string& name, const std::string& protocol) const {
  node::KeyspaceConfig config;
  config.name = name;
  config.runs = **registry::find(protocol);
  config.may_run = registry::all();
  config.at_first = config.sleeps = true;
  config.model = [judge = &scene_->judge, name] { return std::make_unique<Watched>(*judge, name); };
  config.settings.keep_entries = 8;
  config.settings.election_timeout = 180ms;
  config.replica.flush_after_entries = scene_->plot.flush_after_entries;
  return config;
}

void Resident::configure(node::Config& config) {
  const Plot& plot = scene_->plot;
  cluster::Config of_pool{.self = id(),
                          .machine = description(),
                          .configure =
                              [this](const cluster::KeyspaceRow& row) {
                                return keyspace_config(row.spec.name, row.spec.protocol);
                              },
                          .files = {},
                          .seed = seed_,
                          .directory = registry::for_directory(),
                          .storage = {},
                          .pulse = registry::for_pulse(),
                          .rebuild_after = plot.rebuild_after};
  if (is_founder()) {
    for (std::uint64_t n = 1; n <= plot.founders; ++n)
      config.initial.members.push_back({NodeId(n), Role::voter, {}});
    config.keyspaces.push_back(keyspace_config(file_keyspace, plot.protocols.front()));
    of_pool.files.push_back({{.name = file_keyspace, .protocol = plot.protocols.front()}, plot.pinned});
  }
  config.tend_interval = 500ms;
  config.log_bytes = plot.large ? 2U << 20U : 64U << 10U;
  config.recall = cluster::Pool::recall(of_pool);
  config.groups.push_back(
      {cluster::Pool::group, [this, of_pool](node::Node& node, KeyspaceId group, const Recovered& kept) {
         auto made = std::make_unique<cluster::Pool>(node, group, of_pool, kept);
         pool_ = made.get();
         pool_->listen(this);
         return made;
       }});
}

void Resident::start() {
  if (machine_->up() || machine_->gone() || !admitted()) return;
  scene_->say(fmt::format("n{} starts", id().value));
  unsettled_.clear();
  has_stopped_replica = false;
  starting_ = true;
  const auto started = machine_->start();
  starting_ = false;
  if (started) return scene_->judge.copy_at(id(), pool_->atlas(), false);
  scene_->say(fmt::format("n{} refuses: {}", id().value, started.error()));
  if (!may_refuse)
    scene_->kernel.verdict.fail("restart",
                                fmt::format("node {} does not start: {}", id().value, started.error()));
  stop("refused");
  write_off();
}

void Resident::stop(const char* reason) {
  scene_->say(fmt::format("n{} goes down: {}", id().value, reason));
  using Survival = Drive::Survival;
  machine_->stop(scene_->one_of<Survival>({Survival::any, Survival::all, Survival::none, Survival::torn}),
                 reason);
}

void Resident::sends_on(KeyspaceId channel, NodeId to, Bytes frame) {
  Kernel& kernel = scene_->kernel;
  if (to.none() || to.value > kernel.machines.size())
    return kernel.verdict.fail("addresses",
                               fmt::format("node {} sends to {:x}, which is no node", id().value, to.value));
  kernel.deliver(kernel.network.send(kernel.now, machine_->slot(), slot_of(to)),
                 {EventKind::deliver, slot_of(to), 0, id().value, std::move(frame), channel});
}

void Resident::turned() {
  std::erase_if(unsettled_, [this](KeyspaceId group) {
    const node::Keyspace* keyspace = machine_->node().find(group);
    if (keyspace == nullptr) return true;
    const auto status = keyspace->status();
    if (status.membership_index > status.applied || status.rejoining) return false;
    scene_->judge.members(keyspace->name(), {status.generation.number, status.membership_index},
                          status.membership);
    return true;
  });
}

void Resident::say(Level level, const std::string& words) {
  scene_->say(fmt::format("n{}: {}", id().value, words));
  if (level == Level::critical && !words.ends_with(told_to_stop) && !machine_->node().removed())
    scene_->kernel.verdict.fail("no halt", fmt::format("node {}: {}", id().value, words));
}

void Resident::opened(node::Keyspace& keyspace) {
  replicas_[keyspace.id()] = {keyspace.name(), keyspace.self()};
  scene_->judge.opened(keyspace.name(), keyspace.self(), !starting_);
}

void Resident::erased(KeyspaceId keyspace) {
  const auto replica = replicas_.find(keyspace);
  if (replica == replicas_.end()) return;
  const auto& [name, member] = replica->second;
  ++scene_->result.erased;
  scene_->judge.erased(name, member);
}

void Resident::leader_changed(KeyspaceId keyspace, NodeId leader, Epoch /*epoch*/) {
  if (leader == replicas_.at(keyspace).second) scene_->judge.elected(replicas_.at(keyspace).first);
}

void Resident::changed() { scene_->judge.copy_at(id(), pool_->atlas(), !scene_->plot.large); }

// A server takes a while to send its clients away.
void Resident::closing(node::Keyspace& /*keyspace*/, std::function<void()> done) {
  scene_->in(log_uniform(scene_->rng, 100us, 500ms),
             [this, process = machine_->process(), done = std::move(done)] {
               if (machine_->process() == process) done();
             });
}

}  // namespace quorate::sim::pool
