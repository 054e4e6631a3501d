#include "agreement/detector/measure.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>

#include "agreement/detector/detector.h"
#include "core/rng.h"

namespace quorate::detector {
namespace {

constexpr Instant watch_begins{1h};
constexpr Duration watched = 10min;
constexpr Duration looks_every = 1ms;
constexpr std::int64_t crashes = 200;
const NodeId watched_node(2);

Duration exponential(Rng& rng, double mean_ms) {
  return Duration(static_cast<std::int64_t>(-std::log(1 - rng.unit()) * mean_ms * 1e6));
}

// When heartbeats arrive.
std::vector<Instant> heartbeats(Rng& rng, Duration interval) {
  std::vector<Instant> arrivals;
  Instant stalled_until;
  for (Instant sent = watch_begins; sent < watch_begins + watched; sent += interval) {
    const bool lost = rng.chance(0.02);
    if (rng.chance(0.001)) stalled_until = sent + exponential(rng, 60);
    const Instant arrival = std::max(sent + 1ms + exponential(rng, 0.5), stalled_until);
    if (!lost) arrivals.push_back(arrival);
  }
  std::ranges::sort(arrivals);
  return arrivals;
}

// From now on nothing comes.
double notices_after(const Detector& detector, Instant now) {
  Instant at = now;
  while (!detector.suspects(watched_node, at)) at += looks_every;
  return static_cast<double>((at - now).count()) / 1e6;
}

Measured watch(std::string name, Settings settings, const std::vector<Instant>& arrivals) {
  Measured result{.detector = std::move(name)};
  Detector detector(settings, {watched_node}, watch_begins);
  std::uint64_t alarms = 0;
  bool suspected = false;
  constexpr Duration between_crashes = watched / crashes + 1ms;  // at any moment between two heartbeats
  Instant crash = watch_begins + between_crashes;
  auto next = arrivals.begin();
  for (Instant now = watch_begins; now < watch_begins + watched; now += looks_every) {
    for (; next != arrivals.end() && *next <= now; ++next) detector.heard(watched_node, *next);
    const bool suspects = detector.suspects(watched_node, now);
    alarms += suspects && !suspected ? 1U : 0U;
    suspected = suspects;
    if (now < crash) continue;
    const double after = notices_after(detector, now);  // in another world, where it crashed
    result.noticed_ms += after / static_cast<double>(crashes);
    result.latest_ms = std::max(result.latest_ms, after);
    crash += between_crashes;
  }
  result.false_alarms = static_cast<double>(alarms) * static_cast<double>(Duration(1h) / watched);
  return result;
}

}  // namespace

std::vector<Measured> measure(std::uint64_t seed) {
  Rng rng(seed);
  const std::vector<Instant> arrivals = heartbeats(rng, Settings().interval);
  std::vector<Measured> table;
  for (const int ms : {20, 40, 80, 160}) {
    const std::string after = std::to_string(ms) + " ms";
    table.push_back(watch("fixed, " + after, {.kind = Kind::fixed, .timeout = Duration(1ms) * ms}, arrivals));
  }
  for (const int ms : {20, 40}) {
    const std::string first = std::to_string(ms) + " ms at first";
    table.push_back(
        watch("adaptive, " + first, {.kind = Kind::adaptive, .timeout = Duration(1ms) * ms}, arrivals));
  }
  for (const int threshold : {1, 3, 8, 16}) {
    const Settings settings{.kind = Kind::phi, .threshold = static_cast<double>(threshold)};
    table.push_back(watch("phi, " + std::to_string(threshold), settings, arrivals));
  }
  return table;
}

std::string table(std::uint64_t seed) {
  std::string text = "detector                   noticed after ms   at the latest   false alarms an hour\n";
  for (const Measured& row : measure(seed)) {
    std::array<char, 100> line{};
    (void)std::snprintf(line.data(), line.size(), "%-26s %16.0f %15.0f %22.0f\n", row.detector.c_str(),
                        row.noticed_ms, row.latest_ms, row.false_alarms);
    text += line.data();
  }
  return text;
}

}  // namespace quorate::detector
