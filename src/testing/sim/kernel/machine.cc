#include "sim/kernel/machine.h"

#include <algorithm>
#include <utility>

#include "sim/kernel/draw.h"
#include "sim/kernel/kernel.h"

namespace quorate::sim {

// While the node is at work. A process that ends meanwhile is destroyed afterwards.
class Machine::Step {
 public:
  explicit Step(Machine& machine) : machine_(&machine) { machine.in_step_ = true; }
  Step(const Step&) = delete;
  Step& operator=(const Step&) = delete;
  ~Step() {
    machine_->in_step_ = false;
    machine_->ended_.reset();
  }

 private:
  Machine* machine_;
};

Machine::Machine(Kernel& kernel, std::uint32_t slot, Rng rng, Clock clock, std::unique_ptr<Drive> drive)
    : kernel_(&kernel),
      slot_(slot),
      rng_(rng),
      alarms_(clock, slot, kernel.now, kernel.queue, kernel.stamps),
      drive_(std::move(drive)) {
  drive_->mount(*this);
}

Machine::~Machine() = default;

Tenant* Machine::tenant(KeyspaceId group) const {
  auto found = tenants_.find(group);
  if (found == tenants_.end()) found = tenants_.find(KeyspaceId());
  return found == tenants_.end() ? nullptr : found->second;
}

// Starting and stopping.

std::expected<void, std::string> Machine::start() {
  dead_ = paused_ = false;
  halted_.reset();
  alarms_.clear();
  node::Config config;
  config.self = id();
  config.cluster = cluster;
  config.incarnation = incarnation_ + 1;
  for (const auto& [group, tenant] : tenants_) tenant->configure(config);
  auto process = std::make_unique<Process>(*this, std::move(config), static_cast<node::Tap&>(*this));
  drive_->starts();
  auto recovered = process->node.recover();
  if (halted_) return std::unexpected(*halted_);
  if (!recovered) return recovered;
  drive_->recovered();
  ++incarnation_;
  stamp_ = ++kernel_->stamps;
  process_ = std::move(process);
  node().on_removed([] {});  // workloads go on with removed nodes
  const Step step(*this);
  auto started = node().start();
  if (started) turn();
  return started;
}

void Machine::stop(Drive::Survival survival, const char* reason) {
  if (kernel_->trace != nullptr)
    Trace::Line(*kernel_->trace, kernel_->now, "down").field("node", id().value).field("reason", reason);
  if (kernel_->narrator) kernel_->narrator("n" + to_string(id()) + " goes down: " + reason);
  stamp_ = ++kernel_->stamps;
  paused_ = false;
  for (const Event& event : std::exchange(held_, {})) {
    if (event.kind == EventKind::operation) tenant(event.group)->operation(event.number, false);
  }
  end_process();
  for (const auto& [group, tenant] : tenants_) tenant->stopped();
  drive_->crash(rng_, survival);
  if (!kernel_->handshakes) return;
  for (const auto& peer : kernel_->machines) {
    if (peer->up()) peer->node().disconnected(id());
  }
}

void Machine::end_process() {
  if (!up()) return;
  ended_ = std::move(process_);
  ended_->node.close();
  if (!in_step_) ended_.reset();
}

void Machine::write_off() {
  gone_ = true;
  for (const auto& [group, tenant] : tenants_) tenant->written_off();
}

void Machine::halt(const std::string& reason) {
  if (!halted_) halted_ = reason;
  kernel_->halts = true;
}

void Machine::die(const std::string& reason) {
  dead_ = true;
  halt(reason);
}

// Events.

void Machine::schedule(Duration in, Event event) {
  const Moment at = kernel_->now + in;
  if (drive_->slow()) {
    for (const auto& [group, tenant] : tenants_) tenant->harmed(at);
  }
  event.node = slot_;
  event.stamp = stamp_;
  kernel_->queue.push(at, std::move(event));
}

// Frames and timers have stamps of their own.
bool Machine::current(const Event& event) const {
  return up() &&
         (event.kind == EventKind::deliver || event.kind == EventKind::timer || event.stamp == stamp_);
}

void Machine::handle(Event&& event) {
  if (!current(event)) return;
  if (paused_) return held_.push_back(std::move(event));
  dispatch(std::move(event));
}

void Machine::resume() {
  if (!std::exchange(paused_, false)) return;
  for (const auto& [group, tenant] : tenants_) tenant->resumes();
  auto held = std::exchange(held_, {});
  // A process that wakes finds its sockets and its timers at the same moment, and may look at either first.
  if (rng_.chance(0.5))
    std::ranges::stable_partition(held, [](const Event& event) { return event.kind != EventKind::timer; });
  for (auto& event : held) {
    if (halted_) {
      if (event.kind == EventKind::operation) tenant(event.group)->operation(event.number, false);
    } else if (current(event)) {
      dispatch(std::move(event));
    }
  }
}

void Machine::jump(Duration by) {
  for (const auto& [group, tenant] : tenants_) tenant->harmed(kernel_->now);
  alarms_.jump(by);
}

void Machine::dispatch(Event&& event) {
  if (event.kind == EventKind::operation) return tenant(event.group)->operation(event.number, true);
  if (event.kind == EventKind::sync && stalled_)
    return kernel_->queue.push(kernel_->now + 5ms, std::move(event));
  if (event.kind == EventKind::timer && !alarms_.fires(event)) return;
  const Step step(*this);
  node().begin_turn();
  perform(event);
  turn();
  if (kernel_->trace == nullptr) return;
  const bool of_the_machine = event.group.none() && event.kind != EventKind::timer;
  for (const auto& [group, tenant] : tenants_) {
    if (of_the_machine || group == event.group) tenant->handled(event);
  }
}

void Machine::perform(const Event& event) {
  switch (event.kind) {
    case EventKind::deliver:
      if (kernel_->handshakes && !shakes_hands(*kernel_->machines.at(slot_of(NodeId(event.number))))) return;
      if (Tenant* its = tenant(event.group)) its->arrives(event);
      return node().receive(NodeId(event.number), event.group, event.frame);
    case EventKind::timer: return node().timer(event.group, TimerId(event.number));
    case EventKind::sync: return process_->io.sync();
    case EventKind::persisted: return process_->io.persisted();
    case EventKind::flush: return process_->io.flush(event.group, Index(event.number));
    case EventKind::flushed: return process_->io.flushed(event.group, Index(event.number));
    case EventKind::worked: return process_->io.worked(event.number);
    case EventKind::pump: process_->gathers = false; return;
    default: return;
  }
}

// Two processes shake hands before the first frame between them. Where one refuses, the frame is lost, and
// they try again with the next. What a process sent before it ended came by a link that was there.
bool Machine::shakes_hands(Machine& peer) {
  if (!peer.up() || process_->met[peer.slot()] == peer.process()) return true;
  node::Fit& own = node().fit();
  node::Fit& other = peer.node().fit();
  if (own.misfit(peer.id(), other.hosted()) || other.misfit(id(), own.hosted())) return false;
  own.met(peer.id(), other.hosted());
  other.met(id(), own.hosted());
  process_->met[peer.slot()] = peer.process();
  peer.process_->met[slot_] = stamp_;
  return true;
}

void Machine::settle() {
  if (in_step_ || !up()) return;  // the step ends with a turn
  const Step step(*this);
  node().begin_turn();
  turn();
}

void Machine::turn() {
  const auto runs = [this] { return up() && !halted_; };
  while (runs() && !process_->gathers && node().turn()) {
  }
  if (runs()) process_->io.end_turn();
  for (const auto& [group, tenant] : tenants_) {
    if (runs()) tenant->turned();
  }
}

void Machine::gather(Duration mean) {
  if (mean == Duration(0) || std::exchange(process_->gathers, true)) return;
  schedule(around(rng_, mean), {.kind = EventKind::pump});
}

// What the node tells.

void Machine::say(Level level, const std::string& words) {
  if (const auto all = tenants_.find(KeyspaceId()); all != tenants_.end()) all->second->say(level, words);
  if (kernel_->trace != nullptr && level == Level::warning)
    Trace::Line(*kernel_->trace, kernel_->now, "warning").field("node", id().value).field("what", words);
}

void Machine::recovered(KeyspaceId keyspace, const Recovered& log, Index applied) {
  tenant(keyspace)->recovered(keyspace, log, applied);
}

void Machine::opened(node::Keyspace& keyspace) { tenant(keyspace.id())->opened(keyspace); }

void Machine::leader_changed(KeyspaceId keyspace, NodeId leader, Epoch epoch) {
  tenant(keyspace)->leader_changed(keyspace, leader, epoch);
}

void Machine::membership_changed(KeyspaceId keyspace, const Membership& membership) {
  tenant(keyspace)->membership_changed(keyspace, membership);
}

void Machine::generation_changed(KeyspaceId keyspace) { tenant(keyspace)->generation_changed(keyspace); }

}  // namespace quorate::sim
