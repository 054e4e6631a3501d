#include "replog/byzantine/replica.h"

#include <algorithm>

namespace quorate::byzantine {

void Replica::halt(std::string reason) {
  if (!fault_.empty()) return;
  fault_ = std::move(reason);
  emit(byzantine_log::Halt{fault_});
}

void Replica::announce(NodeId leader, Epoch epoch) {
  const std::pair now(leader, epoch);
  if (announced_ == now) return;
  announced_ = now;
  emit(byzantine_log::LeaderChanged{leader, epoch});
}

NodeId Replica::any_other(Rng& rng) const {
  const auto& replicas = notary().replicas();
  NodeId other = settings_.self;
  while (other == settings_.self) other = replicas[rng.below(replicas.size())];
  return other;
}

std::optional<std::string> Replica::recover_common(const Recovered& found, std::uint64_t turn) {
  if (settings_.keys == nullptr) return "it has no keys to sign with";
  if (!read_record(found.records, origin_key, origin_))
    return "the recovered beginning of the log can not be decoded";
  const SnapshotMeta state = found.snapshot.value_or(SnapshotMeta{{}, {}, settings_.initial, {}});
  if (!found.records.contains(origin_key)) {
    origin_ = {state.index, state.membership, Epoch(1), 0};
    const auto replicas = state.membership.voters();
    const auto first = std::ranges::find(replicas, settings_.first_leader);
    if (first != replicas.end())
      origin_.view = Epoch(1 + turn * static_cast<std::uint64_t>(first - replicas.begin()));
  }
  ++origin_.lives;
  founded_.foundation = {state.index, state.epoch, {}, {}, origin_.membership, state.digest};
  if (!read_record(found.records, founded_key, founded_))
    return "the recovered foundation can not be decoded";
  const Foundation& foundation = founded_.foundation;
  if (foundation.index != state.index) return "the recovered state is not the one that the log stands on";
  executed_ = logged_ = cut_ = host_durable_ = foundation.index;
  clients_ = foundation.clients;
  return std::nullopt;
}

}  // namespace quorate::byzantine
