#include "sim/pool/scene.h"

#include <utility>

#include <fmt/format.h>

#include "registry/registry.h"
#include "sim/kernel/draw.h"

namespace quorate::sim::pool {

Plot Plot::draw(const Options& options, Rng& rng) {
  const auto between = [&](std::uint64_t low, std::uint64_t high) {
    return static_cast<std::uint32_t>(rng.between(low, high));
  };
  Plot plot;
  plot.large = options.nodes > 20 || options.keyspaces + options.shards > 50;
  // A log that is too short for its keyspaces wakes them for checkpoints, again and again.
  plot.segment_bytes = (plot.large ? 256U + options.shards / 2 : 16U + 4 * options.shards) << 10U;
  plot.sturdy = plot.large || rng.chance(0.7);
  plot.founders = plot.sturdy ? (rng.chance(0.8) ? 3 : 5) : between(1, 4);
  if (options.nodes != 0 && options.nodes < 5) {
    plot.founders = std::min(plot.founders, options.nodes);
    plot.sturdy = false;
  }
  plot.nodes = options.nodes != 0 ? options.nodes : plot.founders + between(1, 4);
  plot.keyspaces = options.keyspaces != 0 ? options.keyspaces : between(2, 10);
  plot.zones = rng.chance(0.5) ? 0 : between(2, 4);
  for (const Descriptor& each : registry::all()) {
    if (options.protocol.empty() || options.protocol == each.name) plot.protocols.emplace_back(each.name);
  }
  std::swap(plot.protocols.front(), plot.protocols[rng.below(plot.protocols.size())]);
  if (rng.chance(0.5)) plot.protocols.resize(1);
  plot.pinned = rng.chance(0.2);
  plot.flush_after_entries = rng.chance(0.7) ? between(5, 40) : 1000;
  plot.rebuild_after = log_uniform(rng, 500ms, 8s);
  return plot;
}

Scene::Scene(const Options& its_options, std::uint64_t seed)
    : options(its_options), rng(seed), plot(Plot::draw(options, rng)), kernel(rng.fork(), {}, nullptr) {
  kernel.handshakes = true;
  if (options.say) kernel.narrator = [this](const std::string& words) { say(words); };
}

void Scene::in(Duration wait, std::function<void()> act) {
  acts_[++last_act_] = std::move(act);
  kernel.queue.push(kernel.now + wait, {.kind = EventKind::phase, .number = last_act_});
}

void Scene::step() {
  kernel.advance();
  Event event = kernel.take();
  ++result.events;
  event.kind == EventKind::phase ? acts_.extract(event.number).mapped()()
                                 : injector->dispatch(std::move(event));
  supervisor->look();
}

void Scene::run_for(Duration time) {
  const Moment end = kernel.now + time;
  while (!failed() && !kernel.queue.empty() && kernel.queue.next_at() <= end) step();
  if (!failed()) kernel.now = std::max(kernel.now, end);
}

void Scene::expect(const char* property, const std::function<Flaw()>& flaw, Duration within) {
  for (const Moment end = kernel.now + within; !failed(); run_for(std::min<Duration>(within / 100, 200ms))) {
    const Flaw found = flaw();
    if (!found) return;
    if (kernel.now >= end)
      kernel.verdict.fail(property, fmt::format("after {} ms: {}", within / 1ms, *found));
  }
}

bool Scene::loses_answer() { return kernel.losing_answers != 0 || (forgetful && rng.chance(0.3)); }

void Scene::say(const std::string& words) const {
  if (options.say) options.say(fmt::format("{:9.3f} {}", static_cast<double>(kernel.now / 1ms) / 1e3, words));
}

// The atlas is in each segment of a log, so segments follow each other fast.
Resident& Scene::add_machine() {
  const Instant shown(rng.between(1s, 1h));
  const Clock clock(shown, static_cast<std::int64_t>(rng.below(2 * most_drift_ppm + 1)) - most_drift_ppm);
  const FaultyDrive::Settings drive{.segment_bytes = plot.segment_bytes, .reread_every = 32};
  Machine& machine = kernel.add(rng.fork(), clock, std::make_unique<FaultyDrive>(drive));
  ++result.nodes;
  return *residents.emplace_back(std::make_unique<Resident>(*this, machine));
}

Resident* Scene::any_that_runs() {
  const std::size_t first = rng.below(residents.size());
  for (std::size_t i = 0; i < residents.size(); ++i) {
    Resident& each = *residents[(first + i) % residents.size()];
    if (each.runs()) return &each;
  }
  return nullptr;
}

const cluster::Atlas* Scene::newest_atlas() const {
  const cluster::Atlas* newest = nullptr;
  for (const auto& each : residents) {
    if (each->machine().up() && (newest == nullptr || each->pool().atlas().version() > newest->version()))
      newest = &each->pool().atlas();
  }
  return newest;
}

}  // namespace quorate::sim::pool
