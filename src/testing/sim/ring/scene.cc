#include "sim/ring/scene.h"

#include <utility>

#include <fmt/format.h>

#include "redis/model/words.h"
#include "registry/pool.h"

namespace quorate::sim::ring {
namespace {

constexpr const char* keyspace_name = "carts";

std::string told(const Bytes& reply) {
  std::string text = codec::to_json(reply);
  std::erase(text, '.');  // with which names are made long
  return text;
}

}  // namespace

Resident::Resident(Scene& scene, Machine& its_machine) : machine(its_machine), scene_(&scene) {
  machine.host_all(*this);
}

std::uint64_t Resident::unix_us() const {
  return static_cast<std::uint64_t>((500'000h + scene_->kernel.now + clock_error) / 1us);
}

void Resident::configure(node::Config& config) {
  const Plot& plot = scene_->plot;
  const std::uint64_t id = machine.id().value;
  for (std::uint64_t n = 1; id <= plot.founders && n <= plot.founders; ++n)
    config.initial.members.push_back({NodeId(n), Role::voter, {}});
  const eventual::Settings settings{.zone = plot.zones == 0 ? "" : fmt::format("z{}", id % plot.zones),
                                    .n = plot.copies,
                                    .unix_us = [this] { return unix_us(); },
                                    .gossip = registry::for_pulse(),
                                    .round_time = plot.round_time,
                                    .drop_after = 1h};  // the run knows who is dead
  node::KeyspaceConfig& keyspace = config.keyspaces.emplace_back();
  keyspace.name = keyspace_name;
  keyspace.runs = registry::for_directory();
  keyspace.model = &eventual::make_charter_model;
  keyspace.settings.heartbeat = 200ms;
  keyspace.settings.election_timeout = 800ms;
  keyspace.replica.flush_after_entries = 20;
  keyspace.stateful = [this, settings](node::Node& node, node::Opened opened) {
    auto made = std::make_unique<eventual::Group>(node, std::move(opened), settings);
    group_ = made.get();
    return made;
  };
  config.tend_interval = 500ms;
}

void Resident::start() {
  if (machine.up() || machine.gone()) return;
  if (const auto started = machine.start(); !started)
    scene_->kernel.verdict.fail("starts again", started.error());
}

// A state that was never flushed is replayed whole.
void Resident::lose_state() { drive().lose_state(keyspace_name + std::string(node::companion_suffix)); }

void Resident::ask(const Line& line, eventual::Quorum quorum, std::function<void(const std::string&)> done) {
  std::string words;
  for (const std::string& word : line) models::redis::pack(words, word);
  models::redis::Batch batch{{{.words = Bytes::adopt(std::move(words))}},
                             static_cast<std::int64_t>(unix_us() / 1000)};
  batch.r = static_cast<std::uint8_t>(quorum.r);
  batch.w = static_cast<std::uint8_t>(quorum.w);
  batch.n = static_cast<std::uint8_t>(quorum.n);
  group_->execute(
      std::move(batch), [this, line, done = std::move(done)](const models::redis::Result& result) {
        if (scene_->narrator)
          say(Level::info, fmt::format("{} {} {}: {}", line[0], line.size() > 1 ? line[1] : "",
                                       line.size() > 2 ? line[2].substr(0, 20) : "", told(result.replies)));
        done(result.replies.str());
      });
  machine.settle();
}

void Resident::sends_on(KeyspaceId channel, NodeId to, Bytes frame) {
  Kernel& kernel = scene_->kernel;
  if (channel != node::keyspace_id(keyspace_name)) scene_->bytes_sent += frame.size();
  kernel.deliver(kernel.network.send(kernel.now, machine.slot(), slot_of(to)),
                 {EventKind::deliver, slot_of(to), 0, machine.id().value, std::move(frame), channel});
}

void Resident::say(Level /*level*/, const std::string& words) {
  scene_->say(fmt::format("n{}: {}", machine.id().value, words));
}

Scene::Scene(const Plot& its_plot, Rng its_rng)
    : plot(its_plot), rng(its_rng), kernel(rng.fork(), {}, nullptr) {
  for (std::uint32_t n = 0; n < plot.founders; ++n) add_machine();
  for (const auto& each : residents) each->start();
}

Resident& Scene::add_machine() {
  const Clock clock(Instant(rng.between(1s, 1h)), 0);
  const FaultyDrive::Settings drive{.sync_time = 2ms, .reread_every = 32};
  Machine& machine = kernel.add(rng.fork(), clock, std::make_unique<FaultyDrive>(drive));
  return *residents.emplace_back(std::make_unique<Resident>(*this, machine));
}

void Scene::in(Duration wait, std::function<void()> act) {
  acts_[++last_act_] = std::move(act);
  kernel.queue.push(kernel.now + wait, {.kind = EventKind::phase, .number = last_act_});
}

void Scene::run_for(Duration time) {
  const Moment end = kernel.now + time;
  while (!failed() && !kernel.queue.empty() && kernel.queue.next_at() <= end) {
    kernel.advance();
    Event event = kernel.take();
    event.kind == EventKind::phase ? acts_.extract(event.number).mapped()()
                                   : kernel.dispatch(std::move(event));
    for (std::size_t i = 0; kernel.halts && i < residents.size(); ++i) {
      if (const auto& why = residents[i]->machine.halted()) kernel.verdict.fail("no needless stop", *why);
    }
  }
  if (!failed()) kernel.now = end;
}

bool Scene::run_until(const std::function<bool()>& reached, Duration within) {
  for (const Moment end = kernel.now + within; !failed() && kernel.now < end; run_for(within / 500)) {
    if (reached()) return true;
  }
  return false;
}

std::string Scene::call(Resident& at, const Line& line, eventual::Quorum quorum) {
  const auto reply = std::make_shared<std::string>();
  at.ask(line, quorum, [reply](const std::string& its) { *reply = its; });
  for (const Moment end = kernel.now + 20s; reply->empty() && !failed() && kernel.now < end;) run_for(1ms);
  return *reply;
}

void Scene::cut(std::uint64_t name, std::uint32_t side) {
  kernel.network.build(
      name, [side](std::uint32_t from, std::uint32_t to) { return ((side >> from ^ side >> to) & 1U) != 0; });
}

std::string Scene::unrest() const {
  const eventual::Site* first = nullptr;
  std::map<std::uint32_t, std::uint64_t> sums;
  for (const auto& each : residents) {
    if (!each->machine.up()) continue;
    const eventual::Site& site = each->site();
    if (first == nullptr) first = &site;
    const std::string it = fmt::format("n{} in round {} ", site.self.value, site.round.value_or(0));
    if (!site.serves() || !site.whole || site.charter.moving() || site.charter != first->charter)
      return it + "has the charter " + codec::to_json(site.charter);
    for (std::uint32_t range = 0; range < eventual::range_count; ++range) {
      const std::uint64_t sum = site.store.sum(eventual::range_level, range);
      if (site.holds(range) ? sums.try_emplace(range, sum).first->second != sum : sum != 0)
        return it + (site.holds(range) ? "differs from another owner" : "has hints");
    }
  }
  return {};
}

void Scene::say(const std::string& words) const {
  if (narrator) narrator(fmt::format("{:9.3f} {}", static_cast<double>(kernel.now / 1ms) / 1e3, words));
}

}  // namespace quorate::sim::ring
