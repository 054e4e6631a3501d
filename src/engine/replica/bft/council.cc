#include "replica/bft/council.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "crypto/sha256.h"
#include "models/log_time.h"
#include "quorum/quorum.h"

namespace quorate::replica {
namespace {

constexpr std::size_t longest_key = 64;

bool wins(Council::Votes& votes, NodeId voter, const std::string& choice, const Membership& membership) {
  votes[voter.value] = choice;
  const auto same = std::ranges::count(votes, choice, &Council::Votes::value_type::second);
  return std::cmp_greater(same, quorum::byzantine_faults(membership.voters().size()));
}

// A round closes with n - f readings, and lasted as long as the (f + 1)th longest says. That one lies between
// two honest ones. Honest readings of two rounds never overlap, so the sum never runs ahead of real time.
void count_reading(Council& council, NodeId voter, const Reading& reading, std::size_t voters) {
  if (reading.round != council.round) return;
  const Duration longest = council.may_rest() ? longest_rest : models::longest_tick;
  council.readings[voter.value] = std::clamp(reading.elapsed, Duration::zero(), longest);
  if (council.readings.size() < quorum::byzantine_quorum(voters)) return;
  std::vector<Duration> told;
  for (const auto& [node, elapsed] : std::exchange(council.readings, {})) told.push_back(elapsed);
  std::ranges::sort(told, std::greater());
  council.time += told[quorum::byzantine_faults(voters)];
  ++council.round;
  if (std::cmp_greater(std::ranges::count(told, wish_to_rest), quorum::byzantine_faults(voters)))
    council.time = std::max(council.time, models::resting_era);
}

}  // namespace

bool Council::may_rest() const { return time >= models::resting_era; }

void Council::hear(NodeId voter, const Report& report, const Membership& membership) {
  if (!membership.votes(voter)) return;
  if (report.reading) count_reading(*this, voter, *report.reading, membership.voters().size());
  for (const auto& [node, key] : report.keys) {
    if (keys.contains(node) || membership.find(NodeId(node)) == nullptr || key.size() > longest_key) continue;
    if (!wins(keys_seen[node], voter, key, membership)) continue;
    keys[node] = key;
    keys_seen.erase(node);
  }
}

bool Council::carries(NodeId voter, std::string_view motion, const Membership& membership) {
  return membership.votes(voter) && wins(motions, voter, crypto::sha256(motion), membership);
}

void Council::adjourn(const Membership& next) {
  ++round;
  readings.clear();
  keys_seen.clear();
  motions.clear();
  std::erase_if(keys, [&](const auto& key) { return next.find(NodeId(key.first)) == nullptr; });
}

}  // namespace quorate::replica
