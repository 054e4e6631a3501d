#include "replica/far/pace.h"

#include <algorithm>

namespace quorate::replica {

namespace {

// The worst of the ways on which this node's part depends: to its leader, and to the nearest quorum.
Way needed_way(const Surroundings& around) {
  std::vector<Way> ways;
  std::ranges::copy_if(around.ways, std::back_inserter(ways), &Way::votes);
  std::ranges::stable_sort(ways, {}, [](const Way& way) { return std::pair(!way.carries, way.suspicious); });
  ways.resize(std::min(ways.size(), around.to_elect));
  if (around.to_leader) ways.push_back(*around.to_leader);
  Way worst;
  for (const Way& way : ways) {
    worst.typical = std::max(worst.typical, way.typical);
    worst.suspicious = std::max(worst.suspicious, way.suspicious);
    worst.disk = std::max(worst.disk, way.disk);
    worst.lost = std::max(worst.lost, way.lost);
  }
  return worst;
}

// So many heartbeats in a row are lost once in a hundred million times.
std::int64_t beats_against(std::uint32_t lost) {
  constexpr std::int64_t most = 24;
  std::int64_t beats = 0;
  for (std::uint64_t chance = 100'000'000; chance > 1 && beats < most; chance = chance * lost / 1000) ++beats;
  return beats;
}

// Heartbeats come at the same gaps over any distance. A gap grows by those that are lost, and by as much as
// the way from the leader does.
Duration longest_silence(const Surroundings& around) {
  constexpr std::int64_t fewest_beats = 3;
  const Way& way = *around.to_leader;
  const Duration beats = std::max(fewest_beats, beats_against(way.lost)) * around.leaders_heartbeat;
  const Duration growth = std::max((way.suspicious - way.least) / 2, way.typical);
  return std::max(beats, growth + around.leaders_heartbeat + 2 * way.disk);
}

}  // namespace

Tempo tempo_of(const Surroundings& around, const replicated_log::Settings& least, Duration longest_patience) {
  const Way way = needed_way(around);
  const std::int64_t beats = std::max(least.election_timeout / least.heartbeat, beats_against(way.lost));
  Tempo tempo;
  // An election takes two round trips and two writes.
  tempo.patience = std::max(least.election_timeout, way.suspicious + way.typical + 2 * way.disk);
  // Protocols repeat at each heartbeat what has no answer yet, so far apart there are fewer.
  // A member that does not adapt still gets three of them in its time-out.
  const Duration longest_gap =
      std::max(least.heartbeat, std::min(way.typical / 4, least.election_timeout / 3));
  tempo.heartbeat = std::clamp(tempo.patience / beats, least.heartbeat / 3, longest_gap);
  tempo.patience = std::max(tempo.patience, beats * tempo.heartbeat);
  if (around.to_leader) tempo.patience = std::max(least.election_timeout, longest_silence(around));
  // A leader that gives up costs an election for sure. A follower that does must find others who agree.
  if (around.leads) tempo.patience += tempo.patience / 2;
  tempo.patience = std::min(tempo.patience, std::max(longest_patience, least.election_timeout));

  Duration answer = way.typical + way.disk;
  Duration farthest{};
  for (const Way& each : around.ways) {
    if (!around.leads || !each.carries) continue;
    answer = std::max(answer, each.typical + each.disk);
    if (each.votes) farthest = std::max(farthest, each.least);
  }
  tempo.round_trip = std::max(least.round_trip, std::min(answer + answer / 4, tempo.patience));
  // Batches that came faster would fill the window of a follower, and then wait a round trip for room.
  constexpr Duration not_worth_a_timer = 200us;
  const auto window = static_cast<std::int64_t>(std::max<std::size_t>(least.max_inflight * 7 / 8, 1));
  if (const Duration gather = std::min(farthest / window, way.typical / 12); gather >= not_worth_a_timer)
    tempo.gather = gather;
  return tempo;
}

}  // namespace quorate::replica
