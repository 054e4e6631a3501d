#include "node/fit.h"

#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/id_text.h"

namespace quorate::node {
namespace {

// Whether every other member of the keyspace has told of a release that `has` what is wanted. A node with a
// seat has all of this release.
template <class Has>
std::expected<void, std::string> all_have(const Keyspace& keyspace, const std::map<NodeId, net::Hosted>& told,
                                          const Seating* seating, const std::string& wanted, Has has) {
  const auto status = keyspace.status();
  for (const auto& member : status.membership.members) {
    if (member.id == status.self) continue;
    if (seating != nullptr && (keyspace.seated() || seating->is_seat(member.id))) continue;
    const auto known = told.find(member.id);
    if (known == told.end()) {
      return std::unexpected(fmt::format(
          "node {:x} has not been heard of since node {:x} started, so nobody knows whether it has {}: "
          "start it, or remove it",
          member.id.value, status.self.value, wanted));
    }
    if (!has(known->second)) {
      return std::unexpected(fmt::format("node {:x} runs a release that does not have {}: upgrade it first",
                                         member.id.value, wanted));
    }
  }
  return {};
}

}  // namespace

std::string in_quotes(const std::vector<std::string>& names) {
  return fmt::format("'{}'", fmt::join(names, "', '"));
}

std::vector<std::string> without(const std::vector<std::string>& names,
                                 const std::vector<std::string>& others) {
  std::vector<std::string> left;
  std::ranges::copy_if(names, std::back_inserter(left), [&](const std::string& name) {
    return std::ranges::find(others, name) == others.end();
  });
  return left;
}

bool differ(const std::string& a, const std::string& b) { return a != b && !a.empty() && !b.empty(); }

void Fit::has_protocols_of(const KeyspaceConfig& keyspace) {
  if (keyspace.stateful) return;  // no other keyspace can change to its protocol
  for (const auto& protocol : keyspace.protocols()) {
    const std::string its(protocol.name);
    if (!its.empty() && std::ranges::find(protocols_, its) == protocols_.end()) protocols_.push_back(its);
  }
}

net::Hosted Fit::hosted() const {
  net::Hosted mine;
  for (const auto& [id, keyspace] : *keyspaces_) {
    const auto& generation = keyspace->generation();
    mine.keyspaces.push_back({keyspace->name(), generation.protocol, generation.number,
                              keyspace->replica().abilities(), keyspace->model_name()});
  }
  mine.keyspaces.insert(mine.keyspaces.end(), alone_.begin(), alone_.end());
  mine.protocols = protocols_;
  mine.pooled = seating_ != nullptr;
  return mine;
}

std::optional<std::string> Fit::misfit(NodeId peer, const net::Hosted& theirs) const {
  const std::string here = "node " + to_hex(self_);
  const std::string there = "node " + to_hex(peer);
  const bool of_0_1 = theirs.keyspaces.empty() && !theirs.pooled;
  std::vector<std::string> own;
  std::vector<std::string> others;
  for (const auto& keyspace : theirs.keyspaces) others.push_back(keyspace.name);
  for (const auto& [id, keyspace] : *keyspaces_) {
    own.push_back(keyspace->name());
    const auto& generation = keyspace->generation();
    if (of_0_1 && generation.number != 0) {
      return fmt::format(
          "{} runs a release that can not follow the keyspace '{}' to the protocol {}, which {} "
          "has: upgrade {}",
          there, keyspace->name(), generation.protocol, here, there);
    }
    const auto same = std::ranges::find(theirs.keyspaces, keyspace->name(), &net::HostedKeyspace::name);
    const bool known = same != theirs.keyspaces.end();
    if (known && differ(same->model, keyspace->model_name())) {
      return fmt::format(
          "the keyspace '{}' has the model {} at {}, and {} at {}: configure the same for all, and empty the "
          "data directory of the node that had the wrong one",
          keyspace->name(), keyspace->model_name(), here, same->model, there);
    }
    const auto lacks =
        without(keyspace->replica().relies_on(), known ? same->abilities : std::vector<std::string>());
    if (!lacks.empty() && (known || of_0_1))
      return fmt::format("{} runs a release that does not know the {} that the keyspace '{}' has: upgrade it",
                         there, fmt::join(lacks, ", "), keyspace->name());
    if (same == theirs.keyspaces.end() || same->generation != generation.number) continue;
    if (differ(same->protocol, generation.protocol)) {
      return fmt::format(
          "the keyspace '{}' is of the protocol {} at {}, and of {} at {}: configure the same for all, "
          "and empty the data directory of the node that had the wrong one",
          keyspace->name(), generation.protocol, here, same->protocol, there);
    }
  }
  for (const auto& mine : alone_) {
    own.push_back(mine.name);
    const auto same = std::ranges::find(theirs.keyspaces, mine.name, &net::HostedKeyspace::name);
    if (same == theirs.keyspaces.end() || *same == mine) continue;
    return fmt::format(
        "the keyspace '{}' has the model {} and the protocol {} at {}, and {} and {} at {}: configure the "
        "same for all, and empty the data directory of the node that had the wrong one",
        mine.name, mine.model, mine.protocol, here, same->model, same->protocol, there);
  }
  if (of_0_1 || theirs.pooled || seating_ != nullptr) return std::nullopt;
  const auto only_here = without(own, others);
  const auto only_there = without(others, own);
  if (only_here.empty() || only_there.empty()) return std::nullopt;
  return fmt::format("{} has the keyspace {}, and {} has {} instead: configure the same names for all", here,
                     in_quotes(only_here), there, in_quotes(only_there));
}

// A keyspace that is being added, or dropped, member by member, is told once for each.
void Fit::met(NodeId peer, const net::Hosted& theirs) {
  lanes_->gather();
  auto& known = hosted_by_[peer];
  const bool first = known.keyspaces != theirs.keyspaces;
  known = theirs;
  if (!first || theirs.keyspaces.empty() || theirs.pooled) return;
  for (const auto& [id, keyspace] : *keyspaces_) {
    if (std::ranges::find(theirs.keyspaces, keyspace->name(), &net::HostedKeyspace::name) !=
        theirs.keyspaces.end())
      continue;
    tap_->say(Tap::Level::warning, fmt::format("keyspace {}: node {:x} does not have it, and counts as a "
                                               "member of it that is down: add it to the "
                                               "configuration there",
                                               keyspace->name(), peer.value));
  }
}

std::expected<void, std::string> Fit::all_able(const Keyspace& keyspace, const std::string& ability) const {
  return all_have(keyspace, hosted_by_, seating_, ability, [&](const net::Hosted& theirs) {
    const auto same = std::ranges::find(theirs.keyspaces, keyspace.name(), &net::HostedKeyspace::name);
    return same != theirs.keyspaces.end() && without({ability}, same->abilities).empty();
  });
}

std::expected<void, std::string> Fit::all_run(const Keyspace& keyspace, const std::string& protocol) const {
  if (std::ranges::find(protocols_, protocol) == protocols_.end())
    return std::unexpected(
        fmt::format("there is no protocol \"{}\"; there are: {}", protocol, fmt::join(protocols_, ", ")));
  return all_have(keyspace, hosted_by_, seating_, "the protocol " + protocol,
                  [&](const net::Hosted& theirs) { return without({protocol}, theirs.protocols).empty(); });
}

}  // namespace quorate::node
