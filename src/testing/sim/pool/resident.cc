#include "sim/pool/resident.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "registry/pool.h"
#include "registry/registry.h"
#include "sim/faults/damaged_frame.h"
#include "sim/faults/frame_kind.h"
#include "sim/faults/newer_version.h"
#include "sim/kernel/draw.h"
#include "sim/pool/scene.h"
#include "sim/workloads/register_model.h"

namespace quorate::sim::pool {
namespace {

// How a cluster::Envelope begins. Most bodies are of no concern here, and some are large.
struct Cover {
  std::uint64_t pool = 0;
  cluster::Version version = 0;
  std::uint64_t alternative = 0;

  template <class Body>
  [[nodiscard]] bool holds() const {
    return alternative == boost::mp11::mp_find<cluster::Body, Body>::value;
  }
};
BOOST_DESCRIBE_STRUCT(Cover, (), (pool, version, alternative))

cluster::Carried carried_in(const Bytes& frame) {
  return std::get<cluster::Carried>(codec::decode<cluster::Envelope>(frame).value().body);
}

}  // namespace

Resident::Resident(Scene& scene, Machine& machine) : scene_(&scene), machine_(&machine) {
  machine.host_all(*this);
  machine.set_ready(is_founder());
  for (const Descriptor& each : registry::all()) protocols_.push_back(watched(each));
}

bool Resident::is_founder() const { return id().value <= scene_->plot.founders; }

cluster::Machine Resident::description() const {
  const std::uint32_t zones = scene_->plot.zones;
  return {.name = "n" + to_string(id()),
          .zone = zones == 0 ? "" : fmt::format("z{}", id().value % zones),
          .peer_urls = {fmt::format("http://n{}:2380", id().value)},
          .key = "key " + to_string(id())};
}

// Its processes.

void Resident::admit(cluster::Delta seed) {
  seed_ = std::move(seed);
  machine_->set_ready(true);
}

void Resident::start() { scene_->supervisor->start(*machine_); }

void Resident::stop(const char* reason) {
  using enum Drive::Survival;
  machine_->stop(scene_->one_of<Drive::Survival>({any, all, none, torn}), reason);
}

Descriptor Resident::watched(const Descriptor& protocol) const {
  return WatchedReplica::watched(protocol,
                                 [this](NodeId member) -> WatchedReplica& { return replica(member); });
}

node::KeyspaceConfig Resident::keyspace_config(const std::string& name, const std::string& protocol) {
  node::KeyspaceConfig config;
  config.name = name;
  config.runs = *std::ranges::find(protocols_, protocol, &Descriptor::name);
  config.may_run = protocols_;
  config.at_first = config.sleeps = true;
  config.model = [] { return make_register_model(); };
  config.settings.keep_entries = 8;
  config.settings.election_timeout = 180ms;
  config.replica.flush_after_entries = scene_->plot.flush_after_entries;
  scene_->judge.group(name, **registry::find(protocol));
  return config;
}

void Resident::configure(node::Config& config) {
  scene_->say(fmt::format("n{} starts", id().value));
  starting_ = true;
  has_stopped_replica = false;
  runs_newer_ = newer_;
  const Plot& plot = scene_->plot;
  const auto of_row = [this](const cluster::KeyspaceRow& row) {
    auto made = keyspace_config(row.spec.name, row.spec.protocol);
    for (const cluster::Seat& seat : row.seats) seats_[seat.id] = &scene_->judge.group(row.spec.name);
    return made;
  };
  cluster::Config of_pool{.self = id(),
                          .machine = description(),
                          .configure = of_row,
                          .files = {},
                          .seed = seed_,
                          .directory = watched(registry::for_directory()),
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
  config.log_bytes = (plot.large ? 8 : 4) * plot.segment_bytes;
  config.recall = cluster::Pool::recall(of_pool);
  config.groups.push_back(
      {cluster::Pool::group, [this, of_pool](node::Node& node, KeyspaceId group, const Recovered& kept) {
         auto made = std::make_unique<cluster::Pool>(node, group, of_pool, kept);
         pool_ = made.get();
         pool_->listen(this);
         return made;
       }});
}

// The first that is told of a replica: from now on it has a tenant of its own. The pool configures the
// directory's seats itself.
void Resident::recovered(KeyspaceId keyspace, const Recovered& log, Index applied) {
  Judge& judge = scene_->judge;
  const bool of_file = keyspace == node::keyspace_id(file_keyspace);
  const NodeId member = of_file ? id() : NodeId(keyspace.value);
  Judge::Group& group = of_file                   ? judge.group(file_keyspace)
                        : seats_.contains(member) ? *seats_.at(member)
                                                  : judge.group(directory_name, registry::for_directory());
  replicas_[member] = std::make_unique<Replica>(*scene_, *this, keyspace, member, group);
  replica(member).recovered(keyspace, log, applied);
}

void Resident::misses(std::uint32_t from) {
  scene_->patience.harmed(from, machine_->slot(), scene_->kernel.now);
}
void Resident::harmed(Moment until) { scene_->patience.harmed(machine_->slot(), until); }
void Resident::resumes() { harmed(scene_->kernel.now); }

void Resident::turned() {
  if (std::exchange(starting_, false)) scene_->judge.copy_at(id(), pool_->atlas(), false);
}

// The supervisor judges why a process stops. Where a machine may lose its data, no keyspace can spare a
// second replica: there an operator restarts a node whose replica has stopped.
void Resident::say(Level level, const std::string& words) {
  scene_->say(fmt::format("n{}: {}", id().value, words));
  if (level != Level::critical || !words.starts_with("a replica stops")) return;
  has_stopped_replica = true;
  if (words.ends_with(told_to_stop)) return;
  const bool struck = drive().faults().struck() || drive().faults().lies().state_lost();
  if (!struck || scene_->victim != nullptr) machine_->halt(words);
}

void Resident::changed() { scene_->judge.copy_at(id(), pool_->atlas(), !scene_->plot.large); }

// A server takes a while to send its clients away.
void Resident::closing(node::Keyspace& /*keyspace*/, std::function<void()> done) {
  scene_->in(log_uniform(scene_->rng, 100us, 500ms),
             [this, process = machine_->process(), done = std::move(done)] {
               if (machine_->process() == process) done();
             });
}

// Frames.

std::optional<ReadJudge::Stamp> Resident::let_pass(Replica& from, NodeId to, const Bytes& frame) {
  const auto stamp = from.tells(to, frame);
  scene_->reveals(
      frame_is<replica::SnapshotChunk>(frame) ? FaultKind::snapshot_cut : FaultKind::crash_after_send,
      *machine_);
  if (scene_->kernel.losing_answers != 0 && frame_is<replica::ForwardAnswer>(frame)) return std::nullopt;
  return stamp;
}

// Of the pool itself.
void Resident::sends_on(KeyspaceId channel, NodeId to, Bytes frame) {
  const Cover cover = codec::decode<Cover>(frame).value();
  std::optional<ReadJudge::Stamp> stamp = 0;
  if (cover.holds<cluster::Carried>()) {
    const cluster::Carried carried = carried_in(frame);
    stamp = let_pass(replica(carried.from), carried.to, carried.frame);
  }
  if (!stamp || ((cover.holds<cluster::Called>() || cover.holds<cluster::Told>()) && scene_->loses_answer()))
    return;
  transmit(channel, to, runs_newer_ ? newer::extend_struct(frame) : std::move(frame), *stamp);
}

void Resident::transmit(KeyspaceId channel, NodeId to, Bytes frame, ReadJudge::Stamp stamp) {
  Kernel& kernel = scene_->kernel;
  if (to.none() || to.value > kernel.machines.size())
    return kernel.verdict.fail("addresses",
                               fmt::format("node {} sends to {:x}, which is no node", id().value, to.value));
  auto fate = kernel.network.send(kernel.now, machine_->slot(), slot_of(to));
  scene_->patience.sent(machine_->slot(), slot_of(to), fate);
  // The router rests on what real links promise: no frame comes twice.
  if (const auto cover = codec::decode<Cover>(frame);
      fate.count > 1 && cover && cover->holds<cluster::Asked>())
    fate.count = 1;
  if (fate.corrupt) {
    auto arrived = damaged_on_the_wire(frame, kernel.network.rng());
    if (!arrived) return;
    frame = *std::move(arrived);
  }
  kernel.deliver(fate, {EventKind::deliver, slot_of(to), stamp, id().value, std::move(frame), channel});
}

// Only what the pool carries has a stamp.
void Resident::arrives(const Event& frame) {
  if (frame.stamp == 0 || frame.group != node::keyspace_id(cluster::Pool::group)) return;
  const cluster::Carried carried = carried_in(frame.frame);
  if (const auto found = replicas_.find(carried.to); found != replicas_.end())
    found->second->hears(carried.from, frame.stamp);
}

}  // namespace quorate::sim::pool
