// What the members of a cluster must agree on: which keyspaces there are, and with which protocol and model.
// It is compared at a node's start with its data, and at each connection with the other's; what does not fit
// is refused in a line that names both sides. What changes while they run, all must be able to follow.
#include <algorithm>

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <spdlog/spdlog.h>

#include "core/id_text.h"
#include "runtime/holdings.h"
#include "runtime/node.h"

namespace quorate::runtime {
namespace {

std::string quoted(const std::vector<std::string>& names) {
  return "'" + fmt::format("{}", fmt::join(names, "', '")) + "'";
}

// Those of `names` that are not among `others`.
std::vector<std::string> without(const std::vector<std::string>& names,
                                 const std::vector<std::string>& others) {
  std::vector<std::string> left;
  std::ranges::copy_if(names, std::back_inserter(left), [&](const std::string& name) {
    return std::ranges::find(others, name) == others.end();
  });
  return left;
}

// An empty name fits any other.
bool differ(const std::string& a, const std::string& b) { return a != b && !a.empty() && !b.empty(); }

// Whether every other member of the keyspace has told of a release that `has` what is wanted.
template <class Has>
std::expected<void, std::string> all_have(const Keyspace& keyspace, const std::map<NodeId, net::Hosted>& told,
                                          const std::string& wanted, Has has) {
  const auto status = keyspace.status();
  for (const auto& member : status.membership.members) {
    if (member.id == status.self) continue;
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

// One that is new, or not configured any more, is nothing unusual. One of each looks like another name for
// the same, and would begin empty.
std::expected<void, std::string> Node::check_keyspaces(
    const std::map<KeyspaceId, Recovered>& recovered) const {
  std::vector<std::string> configured;
  for (const auto& keyspace : config_.keyspaces) configured.push_back(keyspace.name);
  const auto held = states_held(state_path({}));
  if (!held) return std::unexpected(held.error());
  const auto missing = without(*held, configured);
  const auto fresh = without(configured, *held);
  if (!missing.empty() && !fresh.empty()) {
    return std::unexpected(
        fmt::format("data directory {} holds the keyspace {}, and the configuration has {} instead: give it "
                    "the name that "
                    "the data has. Where that data is of no more use, move {}/state/{} away",
                    directory_.path(), quoted(missing), quoted(fresh), directory_.path(), missing.front()));
  }
  if (!missing.empty())
    spdlog::warn("data directory {} also holds the keyspace {}, which is not configured", directory_.path(),
                 quoted(missing));
  for (const auto& keyspace : config_.keyspaces) {
    const auto model = noted_model(state_path(keyspace.name));
    if (!model) return std::unexpected(model.error());
    if (differ(*model, keyspace.model_name)) {
      return std::unexpected(fmt::format(
          R"(keyspace '{0}': its data is of the model "{1}", the configuration says "{2}": say model = "{1}")",
          keyspace.name, *model, keyspace.model_name));
    }
    const auto found = recovered.find(keyspace_id(keyspace.name));
    if (found == recovered.end()) continue;
    const auto protocols = keyspace.protocols();
    const auto generation =
        replica::recorded_generation(found->second.records, protocols, protocols.front().name);
    if (!generation) return std::unexpected("keyspace '" + keyspace.name + "': " + generation.error());
  }
  return {};
}

std::vector<const Keyspace*> Node::keyspaces() const {
  std::vector<const Keyspace*> all;
  for (const auto& [id, keyspace] : keyspaces_) all.push_back(keyspace.get());
  return all;
}

net::Hosted Node::hosted() const {
  net::Hosted mine;
  for (const auto& [id, keyspace] : keyspaces_) {
    const auto& generation = keyspace->generation();
    mine.keyspaces.push_back({keyspace->name(), generation.protocol, generation.number,
                              keyspace->model().abilities(), keyspace->model_name()});
  }
  mine.protocols = protocols_;
  return mine;
}

std::optional<std::string> Node::misfit(NodeId peer, const net::Hosted& theirs) const {
  const std::string here = "node " + to_hex(id());
  const std::string there = "node " + to_hex(peer);
  std::vector<std::string> own;
  std::vector<std::string> others;
  for (const auto& keyspace : theirs.keyspaces) others.push_back(keyspace.name);
  for (const auto& [id, keyspace] : keyspaces_) {
    own.push_back(keyspace->name());
    const auto& generation = keyspace->generation();
    if (theirs.keyspaces.empty() && generation.number != 0) {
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
        without(keyspace->model().relies_on(), known ? same->abilities : std::vector<std::string>());
    if (!lacks.empty() && (known || theirs.keyspaces.empty()))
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
  if (others.empty()) return std::nullopt;  // release 0.1 does not say
  const auto only_here = without(own, others);
  const auto only_there = without(others, own);
  if (only_here.empty() || only_there.empty()) return std::nullopt;
  return fmt::format("{} has the keyspace {}, and {} has {} instead: configure the same names for all", here,
                     quoted(only_here), there, quoted(only_there));
}

// A keyspace that is being added, or dropped, member by member, is told once for each.
void Node::met(NodeId peer, const net::Hosted& theirs) {
  auto& known = hosted_by_[peer];
  const bool first = known.keyspaces != theirs.keyspaces;
  known = theirs;
  if (!first || theirs.keyspaces.empty()) return;
  for (const auto& [id, keyspace] : keyspaces_) {
    if (std::ranges::find(theirs.keyspaces, keyspace->name(), &net::HostedKeyspace::name) !=
        theirs.keyspaces.end())
      continue;
    spdlog::warn(
        "keyspace {}: node {:x} does not have it, and counts as a member of it that is down: add it to the "
        "configuration there",
        keyspace->name(), peer.value);
  }
}

std::expected<void, std::string> Node::all_able(const Keyspace& keyspace, const std::string& ability) const {
  return all_have(keyspace, hosted_by_, ability, [&](const net::Hosted& theirs) {
    const auto same = std::ranges::find(theirs.keyspaces, keyspace.name(), &net::HostedKeyspace::name);
    return same != theirs.keyspaces.end() && without({ability}, same->abilities).empty();
  });
}

void Node::change_protocol(Keyspace& keyspace, const std::string& protocol, ProtocolChanged done) {
  if (std::ranges::find(protocols_, protocol) == protocols_.end())
    return done(std::unexpected(
        fmt::format("there is no protocol \"{}\"; there are: {}", protocol, fmt::join(protocols_, ", "))));
  auto able = all_have(keyspace, hosted_by_, "the protocol " + protocol, [&](const net::Hosted& theirs) {
    return without({protocol}, theirs.protocols).empty();
  });
  if (!able) return done(std::unexpected(std::move(able.error())));
  keyspace.change_protocol(protocol,
                           [done = std::move(done)](replica::Outcome<replica::Generation> outcome) mutable {
                             if (outcome) return done(*std::move(outcome));
                             done(std::unexpected(std::string(replica::to_string(outcome.error()))));
                           });
}

}  // namespace quorate::runtime
