#include "replica/digests.h"

#include <algorithm>
#include <utility>

#include "core/id_text.h"

namespace quorate::replica {

void Digests::lead(Instant now) {
  comparing_since_ = now;
  told_.clear();
}

bool Digests::due(Instant now) const {
  return common_.leads() && common_.state.settled() &&
         now - comparing_since_ >= common_.config.digest_interval;
}

// The index is the leader's own: followers hear of it before they hear of anything behind it, so they have it
// still in front of them, or stand right at it.
void Digests::ask(Instant now) {
  const SnapshotMeta here = common_.state.meta();
  if (here.digest.empty() || here.index == compared_) return;
  comparing_since_ = now;
  comparing_ = here.index;
  told_ = {{common_.config.self, here.digest}};
  for (const auto& member : common_.membership.members) {
    if (member.id != common_.config.self) common_.send(member.id, DigestAsk{here.index});
  }
}

// The digest that a majority of the members has is the right one. Where none has, that the states differ is
// all that is known, and nobody is named, as by etcd: the leader may be the one that is wrong, and whoever is
// named gets replaced by a copy of what the others have.
std::vector<Digests::Difference> Digests::judge() {
  auto told = std::exchange(told_, {});
  const auto& members = common_.membership.members;
  std::erase_if(told, [&](const auto& each) {  // who has left since, or is leaving
    return std::ranges::find(members, each.first, &Member::id) == members.end();
  });
  const auto own = told.find(common_.config.self);
  if (own == told.end()) return {};
  const auto held_by = [&](const Bytes& digest) {
    return std::ranges::count_if(told, [&](const auto& each) { return each.second == digest; });
  };
  Bytes right = own->second;
  for (const auto& [node, digest] : told) {
    if (held_by(digest) > held_by(right)) right = digest;
  }
  const auto same = static_cast<std::size_t>(held_by(right));
  const std::size_t all = members.size();
  if (same == told.size()) {
    if (same == all) compared_ = comparing_;
    return {};
  }
  const std::string where = " at index " + to_string(comparing_);
  if (2 * same <= all)
    return {{NodeId(), "the states of the members differ, and no majority has the same," + where}};
  std::vector<Difference> differences;
  for (const auto& [node, digest] : told) {
    if (digest != right)
      differences.push_back(
          {node, "the state of node " + to_hex(node) + " differs from that of the others" + where});
  }
  return differences;
}

void Digests::on_frame(NodeId from, const DigestAsk& frame) {
  State& state = common_.state;
  if (frame.index == state.applied().index) {
    if (!state.settled()) return;  // it is beyond that; asked again
    common_.send(from, DigestTold{frame.index, state.meta().digest, state.model().digest_format()});
  } else if (frame.index > state.applied().index) {
    asked_by_ = from;
    state.sample_at(frame.index);
  }
}

void Digests::tell_sampled() {
  State& state = common_.state;
  if (auto digest = state.take_sample())
    common_.send(asked_by_, DigestTold{digest->first, digest->second, state.model().digest_format()});
}

void Digests::on_frame(NodeId from, DigestTold&& frame) {
  if (frame.format != common_.state.model().digest_format()) return;
  if (!common_.leads() || frame.index != comparing_ || told_.empty() || frame.digest.empty()) return;
  if (common_.membership.find(from) != nullptr) told_.insert_or_assign(from, std::move(frame.digest));
}

}  // namespace quorate::replica
