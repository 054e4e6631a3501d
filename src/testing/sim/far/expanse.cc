#include "sim/far/expanse.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "registry/registry.h"
#include "replica/far/chart.h"
#include "sim/faults/frame_kind.h"
#include "sim/workloads/register_model.h"

namespace quorate::sim::far {

namespace {

constexpr KeyspaceId the_group{1};
constexpr storage::Table the_table{1};

// About as redundant as JSON is.
std::string value_of(std::uint64_t key, std::size_t bytes) {
  Rng rng(key);
  std::string value;
  while (value.size() < bytes)
    value += fmt::format(R"("field{}":"value {}",)", rng.below(20), rng.below(100'000));
  value.resize(bytes);
  return value;
}

}  // namespace

class Expanse::Site final : public Tenant {
 public:
  Site(Expanse& expanse, Machine& machine) : expanse_(&expanse), machine_(&machine) {
    machine.host_all(*this);
  }

  node::Keyspace* keyspace = nullptr;
  std::optional<std::pair<std::uint64_t, Epoch>> leads;

 private:
  void configure(node::Config& config) override {
    const Setup& setup = expanse_->setup_;
    for (std::uint64_t id = 1; id <= setup.regions.size(); ++id) {
      const Role role = id + setup.learners > setup.regions.size() ? Role::learner : Role::voter;
      config.initial.members.push_back({NodeId(id), role, {}});
    }
    if (setup.joiner) config.initial.members.pop_back();
    if (config.initial.find(machine_->id()) == nullptr) {
      for (const Member& member : std::exchange(config.initial.members, {})) config.sponsors[member.id] = {};
    }
    config.tend_interval = 500ms;
    node::KeyspaceConfig& own = config.keyspaces.emplace_back();
    own.name = "far";
    own.id = the_group;
    own.model = [] { return make_register_model(the_table); };
    own.runs = *setup.protocol;
    own.may_run = registry::all();
    own.settings.election_timeout = setup.fixed.value_or(least_timeout);
    own.settings.heartbeat = own.settings.election_timeout / 6;
    own.replica.far = {.sounds = true, .adapts = !setup.fixed, .name = "n" + to_string(machine_->id())};
    own.replica.far.resume_within = 5min;
    if (setup.tune) setup.tune(machine_->slot(), own);
  }

  void sends(NodeId to, Bytes frame) override {
    Kernel& kernel = expanse_->kernel_;
    const std::uint32_t target = slot_of(to);
    const auto fate = kernel.network.send(kernel.now, machine_->slot(), target, frame.size());
    expanse_->bytes_to.at(target) += frame.size();
    if (frame_is<replica::SnapshotChunk>(frame)) ++expanse_->chunks_to.at(target);
    kernel.deliver(fate, {EventKind::deliver, target, 0, machine_->id().value, std::move(frame), the_group});
  }

  void recovered(KeyspaceId /*keyspace*/, const Recovered& log, Index /*applied*/) override {
    expanse_->found.at(machine_->slot()) = log;
  }
  void opened(node::Keyspace& its) override { keyspace = &its; }
  void stopped() override {
    keyspace = nullptr;
    leads.reset();
  }
  void say(Level /*level*/, const std::string& words) override { expanse_->said.push_back(words); }

  void leader_changed(KeyspaceId /*keyspace*/, NodeId leader, Epoch epoch) override {
    leads.reset();
    if (leader != machine_->id()) return;
    leads = {keyspace->generation().number, epoch};
    const auto [known, news] = expanse_->leaders_.emplace(*leads, leader);
    if (news) ++expanse_->leaderships;
    if (epoch && known->second != leader)
      expanse_->fail(fmt::format("epoch {} has two leaders", epoch.value));
  }

  Expanse* expanse_;
  Machine* machine_;
};

Expanse::Expanse(Setup setup)
    : bytes_to(setup.regions.size()),
      chunks_to(setup.regions.size()),
      found(setup.regions.size()),
      setup_(std::move(setup)),
      rng_(setup_.seed),
      kernel_(rng_.fork(), {.latency = 0us, .jitter = 100us}, nullptr) {
  kernel_.network.lay(setup_.regions);
  const FaultyDrive::Settings disk{.segment_bytes = 256U << 10U, .sync_time = 500us, .reread_every = 1000};
  for (std::size_t i = 0; i < setup_.regions.size(); ++i) {
    const Instant shown(rng_.between(Duration(1s), Duration(1h)));
    const Clock clock(shown, static_cast<std::int64_t>(rng_.between(0, 200)) - 100);
    Machine& added = kernel_.add(rng_.fork(), clock, std::make_unique<FaultyDrive>(disk));
    sites_.push_back(std::make_unique<Site>(*this, added));
  }
  for (std::uint32_t slot = 0; slot < size(); ++slot) start(slot);
}

Expanse::~Expanse() { kernel_.end_processes(); }

void Expanse::fail(const std::string& what) {
  if (failure_.empty()) failure_ = fmt::format("at {} ms: {}", now() / 1ms, what);
}

// Time.

void Expanse::step() {
  kernel_.advance();
  Event event = kernel_.take();
  if (event.kind != EventKind::client) {
    kernel_.dispatch(std::move(event));
  } else if (auto act = acts_.extract(event.number); act.mapped()) {
    act.mapped()();
  }
  if (!std::exchange(kernel_.halts, false)) return;
  for (const auto& each : kernel_.machines) {
    if (!each->up() || !each->halted()) continue;
    fail(fmt::format("node {} halts: {}", each->id().value, *each->halted()));
    black_out(each->slot());
  }
}

void Expanse::after(Duration time, std::function<void()> act) {
  acts_[++next_act_] = std::move(act);
  kernel_.queue.push(now() + time, {.kind = EventKind::client, .number = next_act_});
}

bool Expanse::run_until(const std::function<bool()>& holds, Duration at_most) {
  const Moment end = now() + at_most;
  after(at_most, {});
  while (!holds()) {
    if (now() >= end) return false;
    step();
  }
  return true;
}

void Expanse::run(Duration time) {
  run_until([] { return false; }, time);
}

// Links and machines.

void Expanse::lay_all(Network::Way way) {
  for (std::uint32_t from = 0; from < size(); ++from) {
    for (std::uint32_t to = 0; to < size(); ++to) network().lay(from, to, way);
  }
}

void Expanse::cut(std::uint32_t a, std::uint32_t b) {
  network().cut(a, b);
  network().cut(b, a);
}

FaultyDrive& Expanse::drive(std::uint32_t slot) { return dynamic_cast<FaultyDrive&>(machine(slot).drive()); }

node::Keyspace& Expanse::keyspace(std::uint32_t slot) { return *sites_.at(slot)->keyspace; }

replica::Chart Expanse::chart(std::uint32_t slot) {
  return keyspace(slot).replica().chart(machine(slot).alarms().now());
}

void Expanse::start(std::uint32_t slot) {
  if (auto started = machine(slot).start(); !started) {
    fail(fmt::format("node {} does not start: {}", slot + 1, started.error()));
    black_out(slot);
  }
}

void Expanse::black_out(std::uint32_t slot) { machine(slot).stop(Drive::Survival::none, "a trial"); }

void Expanse::kill(std::uint32_t slot) {
  machine(slot).stop(Drive::Survival::cached, "a trial");
  for (std::uint32_t other = 0; other < size(); ++other) {
    const auto fate = network().send(now(), slot, other);
    if (other == slot || fate.count == 0) continue;
    after(fate.arrivals[0] - now(), [this, slot, other] {
      if (!machine(other).up()) return;
      machine(other).node().begin_turn();
      machine(other).node().disconnected(machine(slot).id());
      machine(other).settle();
    });
  }
}

// Leaders.

std::optional<std::uint32_t> Expanse::leader() const {
  const auto latest = std::ranges::max_element(sites_, {}, [](const auto& site) { return site->leads; });
  if (!(*latest)->leads) return std::nullopt;
  return static_cast<std::uint32_t>(latest - sites_.begin());
}

std::uint32_t Expanse::await_leader() {
  if (!run_until([this] { return leader().has_value(); }, 1min)) fail("nobody leads for a minute");
  return leader().value_or(0);
}

bool Expanse::move_leader(std::uint32_t to) {
  for (int tries = 0; tries < 5 && await_leader() != to; ++tries) {
    keyspace(to).transfer(machine(to).id(), [](const auto& /*outcome*/) {});
    machine(to).settle();
    run_until([&] { return leader() == to; }, 3s);
  }
  return leader() == to;
}

// Clients.

bool Expanse::serves(std::uint32_t slot) {
  return machine(slot).up() && !keyspace(slot).replica().far().witness;
}

void Expanse::write(std::uint32_t slot, std::size_t bytes) {
  if (!serves(slot) || machine(slot).paused()) return;
  const std::uint64_t key = ++next_key_;
  const RegisterCommand put{check::OpKind::put, key, Bytes::adopt(std::to_string(key)),
                            Bytes::adopt(value_of(key, bytes)), std::nullopt};
  keyspace(slot).propose(codec::encode(put), [this, slot, key, asked = now()](const auto& outcome) {
    if (!outcome) return;
    acks.push_back({asked, now(), slot, key});
    near_.acknowledged(now(), keyspace(slot).replica().applied());
  });
  machine(slot).settle();
}

void Expanse::load(std::uint32_t slot, Duration every, std::size_t bytes) {
  after(rng_.between(every / 2, every * 3 / 2), [this, slot, every, bytes, begun = loads_] {
    if (begun != loads_) return;
    write(slot, bytes);
    load(slot, every, bytes);
  });
}

void Expanse::read_stale(std::uint32_t slot, Duration stale, std::function<void(Duration)> took) {
  if (!serves(slot)) return;
  const NearJudge::Read read{machine(slot).id(), machine(slot).process(), now(), stale};
  keyspace(slot).read_stale(stale, [this, slot, read, took = std::move(took)](const auto& outcome) {
    if (!outcome) return;
    if (auto wrong = near_.answered(read, keyspace(slot).replica().applied(), Index(UINT64_MAX)))
      fail(*wrong);
    took(now() - read.asked);
  });
  machine(slot).settle();
}

std::optional<Duration> Expanse::until_next_write(Duration at_most) {
  const Moment since = now();
  std::size_t looked = acks.size();
  const auto written = [&] {
    while (looked < acks.size() && acks[looked].asked < since) ++looked;
    return looked < acks.size();
  };
  if (!run_until(written, at_most)) return std::nullopt;
  return now() - since;
}

std::uint64_t Expanse::rows(std::uint32_t slot) {
  std::uint64_t count = 0;
  const auto cursor = keyspace(slot).engine().cursor(the_table);
  for (cursor->seek(""); cursor->valid(); cursor->next()) ++count;
  return count;
}

std::string Expanse::verdict() {
  stop_loads();
  std::vector<std::uint32_t> full;
  for (std::uint32_t slot = 0; slot < size(); ++slot) {
    if (serves(slot)) full.push_back(slot);
  }
  const auto level = [&] {
    const auto leads = leader();
    return leads && std::ranges::all_of(full, [&](std::uint32_t slot) {
             return machine(slot).up() &&
                    keyspace(slot).replica().applied() == keyspace(*leads).replica().committed();
           });
  };
  run(1s);
  if (!run_until(level, 2min)) fail("the members do not come level");
  if (!failure_.empty()) return failure_;
  std::string value;
  for (const std::uint32_t slot : full) {
    if (keyspace(slot).model().digest() != keyspace(full.front()).model().digest())
      fail(fmt::format("node {} has another state", slot + 1));
    for (const Ack& ack : acks) {
      if (!keyspace(slot).engine().get(the_table, std::to_string(ack.key), value))
        fail(fmt::format("node {} lacks write {}, which was acknowledged", slot + 1, ack.key));
    }
  }
  if (const auto& failure = kernel_.verdict.failure()) fail(failure->what);
  return failure_;
}

}  // namespace quorate::sim::far
