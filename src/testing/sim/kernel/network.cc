#include "sim/kernel/network.h"

#include <algorithm>

#include "sim/kernel/draw.h"

namespace quorate::sim {

void Network::heal() {
  now_ = usual_;
  for (auto& [name, link] : links_) link = {0, Moment{}, link.last};
  walls_.clear();
}

bool Network::carries(std::uint32_t from, std::uint32_t to) const {
  if (const auto link = links_.find(key(from, to)); link != links_.end() && link->second.cuts != 0)
    return false;
  return std::ranges::none_of(walls_, [&](const auto& wall) { return wall.second(from, to); });
}

std::vector<std::pair<std::uint32_t, std::uint32_t>> Network::cuts(std::uint32_t machines) const {
  std::vector<std::pair<std::uint32_t, std::uint32_t>> found;
  for (std::uint32_t from = 0; from < machines; ++from) {
    for (std::uint32_t to = 0; to < machines; ++to) {
      if (from != to && !carries(from, to)) found.emplace_back(from, to);
    }
  }
  return found;
}

Moment Network::arrival(Moment now, std::uint32_t from, std::uint32_t to) {
  const auto happens = [this](double chance) { return chance > 0 && rng_.chance(chance); };
  Moment at = now + std::min(now_.latency + exponential(rng_, now_.jitter), now_.bound);
  if (happens(now_.scatter)) at = now + rng_.between(now_.latency, now_.bound);
  if (happens(now_.slow)) at += rng_.between(Duration(0), now_.slowness);
  if (happens(now_.stragglers)) return at + log_uniform(rng_, now_.straggle / 16, now_.straggle);
  if (!now_.in_order) return at;
  Link& on = link(from, to);
  at = std::max(at, on.clogged);
  if (happens(now_.reordering)) return at;
  return on.last = std::max(at, on.last);
}

std::string Network::Fate::json() const {
  std::string list = "[";
  for (std::uint32_t i = 0; i < count; ++i)
    list += (i == 0 ? "" : ",") + std::to_string(arrivals.at(i).count());
  return list + "]";
}

void Network::lay(std::span<const Region> regions) {
  for (std::uint32_t from = 0; from < regions.size(); ++from) {
    for (std::uint32_t to = 0; to < regions.size(); ++to)
      lay(from, to, {.latency = round_trip(regions[from], regions[to]) / 2});
  }
}

Network::Fate Network::send(Moment now, std::uint32_t from, std::uint32_t to, std::size_t bytes) {
  if (!carries(from, to)) return {};
  if (const auto laid = ways_.find(key(from, to)); laid != ways_.end()) {
    auto& [way, busy] = laid->second;
    busy = std::max(busy, now);
    if (way.bytes_a_second != 0)
      busy += Duration(1s) * static_cast<std::int64_t>(bytes) / static_cast<std::int64_t>(way.bytes_a_second);
    if (way.loss > 0 && rng_.chance(way.loss)) return {};
    now = busy + way.latency;
  }
  if (now_.loss > 0 && rng_.chance(now_.loss)) return {};
  Fate fate;
  fate.arrivals[fate.count++] = arrival(now, from, to);
  if (now_.duplication > 0 && rng_.chance(now_.duplication))
    fate.arrivals[fate.count++] = arrival(now, from, to);
  fate.corrupt = now_.corruption > 0 && rng_.chance(now_.corruption);
  return fate;
}

}  // namespace quorate::sim
