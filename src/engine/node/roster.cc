#include "node/roster.h"

#include <algorithm>

#include <fmt/format.h>

#include "core/codec.h"
#include "quorum/quorum.h"

namespace quorate::node {

// Dialled are the members of any keyspace that has not removed this node, at the addresses the membership has
// for them and then those of the configuration: either may be the newer.
void Roster::link() {
  Io::Addresses peers;
  const auto add = [&](const Member& member) {
    if (member.id == config_->self || is_seat(member.id)) return;
    auto& urls = peers[member.id];
    if (auto info = codec::decode<NodeInfo>(member.context)) {
      for (auto& url : info->peer_urls) {
        if (std::ranges::find(urls, url) == urls.end()) urls.push_back(url);
      }
    }
  };
  for (const auto& [keyspace, membership] : memberships_) {
    if (left_.contains(keyspace)) continue;
    for (const auto& member : membership.members) add(member);
    for (const auto& member : membership.departing) add(member);
    if (!membership.members.empty()) continue;
    for (const auto& [sponsor, info] : config_->sponsors) add({sponsor, Role::voter, codec::encode(info)});
  }
  if (seating_ != nullptr) {
    std::set<NodeId> quiet;
    for (auto& [id, urls] : seating_->nodes()) {
      if (id == config_->self) continue;
      if (!peers.contains(id)) quiet.insert(id);
      add({id, Role::voter, codec::encode(NodeInfo{{}, std::move(urls), {}})});
    }
    io_->hush(quiet);
  }
  for (auto& [id, urls] : peers) {
    const auto configured = config_->addresses.find(config_->listed_as ? config_->listed_as(id) : id);
    if (configured == config_->addresses.end()) continue;
    for (const auto& url : configured->second) {
      if (std::ranges::find(urls, url) == urls.end()) urls.push_back(url);
    }
  }
  io_->link(peers);
}

std::vector<net::Known> Roster::members() const {
  std::vector<net::Known> known;
  for (const auto& [keyspace, membership] : memberships_) {
    if (left_.contains(keyspace)) continue;  // who is a member there is not told to this node any more
    for (const auto& member : membership.members) {
      if (is_seat(member.id)) continue;
      if (auto info = codec::decode<NodeInfo>(member.context)) known.push_back({member.id, info->peer_urls});
    }
  }
  return known;
}

bool Roster::has_started(NodeId member) const {
  if (seating_ != nullptr && !seating_->key_of(member).empty()) return true;
  return std::ranges::any_of(*keyspaces_, [&](const auto& each) {
    const auto membership = memberships_.find(each.first);
    return !left_.contains(each.first) && membership != memberships_.end() &&
           membership->second.find(member) != nullptr && each.second->has_session(member);
  });
}

std::vector<KeyspaceId> Roster::removed_from(NodeId node) const {
  std::vector<KeyspaceId> from;
  for (const auto& [id, keyspace] : *keyspaces_) {
    if (keyspace->removed(node)) from.push_back(id);
  }
  return from;
}

bool Roster::believes(NodeId by, KeyspaceId removed_from) {
  const auto keyspace = keyspaces_->find(removed_from);
  if (keyspace == keyspaces_->end() || !keyspace->second->byzantine()) return true;
  const auto counting = keyspace->second->counting();
  auto& say = say_removed_[removed_from];
  say.insert(by);
  std::erase_if(say, [&](NodeId node) { return std::ranges::count(counting, node) == 0; });
  // f + 1 would prove it. But the others may need this node until f + 1 honest ones have gone on.
  return say.size() > 2 * quorum::byzantine_faults(counting.size());
}

// That a keyspace removed a node stays true whoever knows it and whoever lags; that none has it as a member
// is nothing that any one node can know. So this one ends when each of its own keyspaces has removed it. One
// of which it knows nothing may have added it since.
bool Roster::left(KeyspaceId id, const std::string& how_known) {
  const auto keyspace = keyspaces_->find(id);
  if (keyspace == keyspaces_->end() || !left_.insert(id).second) return false;
  if (left_.size() == keyspaces_->size()) return true;
  tap_->say(
      Tap::Level::error,
      fmt::format("keyspace {}: it has removed this member, {:x}, for good ({}); it goes on with the others",
                  keyspace->second->name(), config_->self.value, how_known));
  link();
  return false;
}

}  // namespace quorate::node
