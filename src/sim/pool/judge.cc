#include "sim/pool/judge.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"

namespace quorate::sim::pool {

void Judge::applied(const std::string& keyspace, Index index, const Bytes& digest) {
  if (keyspaces_[keyspace].digests.try_emplace(index, digest).first->second != digest)
    verdict_->fail("one state", fmt::format("replicas of {} differ behind entry {}", keyspace, index.value));
}

void Judge::opened(const std::string& keyspace, NodeId member, bool empty) {
  Known& known = keyspaces_[keyspace];
  const bool again = !known.opened.insert(member).second;
  if (known.erased.contains(member) || (again && empty))
    verdict_->fail("a seat is used once",
                   fmt::format("member {:x} of {} begins anew", member.value, keyspace));
}

void Judge::members(const std::string& keyspace, Place place, const Membership& membership) {
  Known& known = keyspaces_[keyspace];
  const bool final = !membership.members.empty() && !membership.joint() && membership.departing.empty();
  if (!final || place < known.members_at) return;
  known.members = membership;
  known.members_at = place;
  check_members(keyspace, known);
}

void Judge::erased(const std::string& keyspace, NodeId member) {
  Known& known = keyspaces_[keyspace];
  known.erased.insert(member);
  check_members(keyspace, known);
}

void Judge::check_members(const std::string& keyspace, const Known& known) {
  for (const NodeId member : known.erased) {
    if (!known.doomed && known.members.find(member) != nullptr)
      verdict_->fail("no member is erased",
                     fmt::format("{} counts on {:x}, which is erased", keyspace, member.value));
  }
}

void Judge::copy_at(NodeId node, const cluster::Atlas& atlas, bool compare) {
  if (std::exchange(versions_[node], atlas.version()) > atlas.version())
    verdict_->fail("one atlas", fmt::format("node {} goes back to version {}", node.value, atlas.version()));
  if (!compare || atlas.version() <= cluster::charter_version) return;
  const Bytes whole = codec::encode(atlas.since(0));
  if (atlases_.try_emplace(atlas.version(), whole).first->second != whole)
    verdict_->fail("one atlas", fmt::format("node {} has another version {}", node.value, atlas.version()));
}

void Judge::elected(const std::string& keyspace) {
  if (calm_) verdict_->fail("sleep", keyspace + " elects a leader, and nothing has failed");
}

}  // namespace quorate::sim::pool
