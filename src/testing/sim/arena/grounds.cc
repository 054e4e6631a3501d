#include "sim/arena/grounds.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "sim/kernel/draw.h"
#include "sim/kernel/sound_drive.h"

namespace quorate::sim::arena {

namespace {

constexpr const char* name_of_the_group = "arena";

// A message arrives within half a round trip, unless a fault makes it late.
Network::Conditions links_within(Duration round_trip) {
  return {.latency = round_trip / 8,
          .jitter = round_trip / 32,
          .bound = round_trip / 2,
          .in_order = false,
          .straggle = round_trip * 100};
}

// Faults take twenty draws of a run, whatever they are. The pages that show runs rest on that number.
Rng for_faults(Rng& rng) {
  for (int i = 1; i < 20; ++i) (void)rng.next();
  return rng.fork();
}

}  // namespace

Grounds::Grounds(Setup setup, Trace* trace)
    : setup_(std::move(setup)),
      rng_(setup_.seed),
      kernel_(rng_.fork(), links_within(setup_.round_trip), trace),
      harm_(kernel_, setup_, for_faults(rng_)),
      group_(node::keyspace_id(name_of_the_group)) {
  outcome_.seed = setup_.seed;
  outcome_.plan = harm_.faults();
}

// The course of a run.

Outcome Grounds::run() {
  for (std::uint32_t i = 0; i < setup_.nodes; ++i) {
    const Rng own = rng_.fork();
    const Clock clock(Instant(rng_.between(Duration(1h), Duration(100h))), 0);
    kernel_.add(own, clock, std::make_unique<SoundDrive>([this, i] { return sync_of(i); }))
        .host(group_, actors_.emplace_back(*this, i));
  }
  harm_.lay();
  kernel_.queue.push(setup_.troubled, {.kind = EventKind::phase});
  for (std::uint32_t i = 0; i < setup_.nodes; ++i) start(i);
  begin();
  loop();
  if (outcome_.ok()) judge();
  outcome_.struck = harm_.struck();
  outcome_.hash = kernel_.hash;
  outcome_.ended = now();
  kernel_.end_processes();  // protocols may refer to the play
  return std::move(outcome_);
}

void Grounds::loop() {
  Moment end = Moment::max();
  while (outcome_.ok() && !kernel_.queue.empty()) {
    if (kernel_.queue.next_at() > end) {
      if (done()) return;
      end = Moment::max();  // something was on its way
    }
    if (++outcome_.events > setup_.most_events) return fail("termination", "the run has too many events");
    kernel_.advance();
    dispatch(kernel_.take());
    if (!healed_ || end != Moment::max()) continue;
    if (done()) {
      outcome_.done = now();
      end = now() + setup_.round_trip * 20;  // what comes late must not contradict
    } else if (now() > outcome_.healed + setup_.patience) {
      return fail("termination", fmt::format("not done {} s after all was healed", setup_.patience / 1s));
    }
  }
  if (outcome_.ok() && !done()) fail("termination", "nothing more happens, and not all is done");
}

void Grounds::dispatch(Event&& event) {
  switch (event.kind) {
    case EventKind::phase:
      harm_.heal();
      healed_ = true;
      outcome_.healed = now();
      if (trace() != nullptr) Trace::Line(*trace(), now(), "phase").field("what", "healed");
      return healed();
    case EventKind::client: return called(event.number);
    case EventKind::restart: return restart(event.node);
    default: return harm_.dispatch(std::move(event));
  }
}

void Grounds::call(Moment at, std::uint64_t number) {
  kernel_.queue.push(at, {.kind = EventKind::client, .number = number});
}

void Grounds::fail(std::string property, std::string what) {
  if (!outcome_.ok()) return;
  if (trace() != nullptr)
    Trace::Line(*trace(), now(), "failure").field("property", property).field("what", what);
  outcome_.property = std::move(property);
  outcome_.failure = std::move(what);
}

// Processes.

void Grounds::start(std::uint32_t node) {
  if (trace() != nullptr) Trace::Line(*trace(), now(), "start").field("node", node + 1);
  if (machine(node).start()) return;
  machine(node).end_process();  // the play has no protocol for it
  machine(node).set_ready(false);
}

void Grounds::restart(std::uint32_t node) {
  if (up(node) || !machine(node).ready()) return;
  start(node);
  if (up(node)) started(node);
}

void Grounds::crash(std::uint32_t node, Duration down) {
  harm_.supervisor().stop(machine(node), Drive::Survival::any, "it crashed", down);
}

void Grounds::stop(std::uint32_t node) {
  crash(node, Duration(0));
  machine(node).write_off();
}

std::size_t Grounds::gets_done(std::uint32_t node, std::size_t effects) {
  if (!harm_.doomed(node) || effects == 0) return effects;
  actors_[node].dying = true;
  return rng_.below(effects + 1);
}

void Grounds::Actor::configure(node::Config& config) {
  config.groups.push_back({name_of_the_group, [this](node::Node& host, KeyspaceId id, Recovered recovered) {
                             auto group = grounds->make(number, host, id, std::move(recovered));
                             runs = group != nullptr;
                             return group;
                           }});
}

void Grounds::Actor::stopped() {
  runs = dying = false;
  grounds->harm_.stopped(number);
  asker = nobody;
  grounds->died(number);
}

void Grounds::Actor::turned() {
  asker = nobody;
  if (dying) return grounds->harm_.fell(number);
  if (Trace* trace = grounds->trace()) trace->state(grounds->now(), number + 1, grounds->describe(number));
}

// Messages and disks.

void Grounds::send_as(std::uint32_t node, const Send<Bytes>& send) {
  ++outcome_.messages;
  outcome_.bytes += send.message.size();
  if (send.to.none() || send.to.value > size()) return;  // a stranger
  const std::uint32_t to = slot_of(send.to);
  auto fate = travel(node, to, send.message);
  if (!reaches(node, to, to == actors_[node].asker)) fate.count = 0;
  if (!carries(node, send)) fate.count = 0;
  if (trace() != nullptr) {
    Trace::Line(*trace(), now(), "send")
        .field("node", node + 1)
        .field("to", send.to.value)
        .json("arrives", fate.json())
        .json("message", explain(node, send.message));
  }
  kernel_.deliver(fate, {EventKind::deliver, to, 0, node + 1U, send.message, group_});
}

Network::Fate Grounds::travel(std::uint32_t from, std::uint32_t to, const Bytes& message) {
  if (!setup_.link) return kernel_.network.send(now(), from, to);
  const auto takes = setup_.link(from, to, message);
  return takes ? Network::Fate{{now() + *takes}, 1} : Network::Fate{};
}

void Grounds::Actor::arrives(const Event& frame) {
  asker = slot_of(NodeId(frame.number));
  if (Trace* trace = grounds->trace()) {
    Trace::Line(*trace, grounds->now(), "deliver")
        .field("node", number + 1)
        .field("from", frame.number)
        .json("message", grounds->explain(number, frame.frame));
  }
}

void Grounds::Actor::appends(Ticket ticket, const std::vector<Write>& writes) {
  if (Trace* trace = grounds->trace()) {
    Trace::Line(*trace, grounds->now(), "persist")
        .field("node", number + 1)
        .field("ticket", ticket.value)
        .json("writes", codec::to_json(writes));
  }
}

void Grounds::Actor::durable(Ticket upto) {
  if (Trace* trace = grounds->trace())
    Trace::Line(*trace, grounds->now(), "persisted").field("node", number + 1).field("number", upto.value);
}

Duration Grounds::sync_of(std::uint32_t node) {
  ++outcome_.writes;
  if (setup_.disk) return setup_.disk(node);
  return std::min(exponential(rng_, setup_.sync_time), setup_.round_trip / 4);
}

}  // namespace quorate::sim::arena
