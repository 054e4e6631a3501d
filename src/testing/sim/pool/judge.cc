#include "sim/pool/judge.h"

#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "registry/registry.h"
#include "sim/workloads/register_model.h"

namespace quorate::sim::pool {

Judge::Judge(Verdict& verdict) : verdict_(&verdict), registers_(make_register_workload()) {}

Judge::Group::Group(std::string its_name, const WorkloadModel* model, const Descriptor& first)
    : name(std::move(its_name)), checks(model, first, registry::all()) {
  checks.asked_from_within();
}

Judge::Group& Judge::group(const std::string& name, const Descriptor& first) {
  const auto [at, fresh] =
      groups_.try_emplace(name, name, name == directory_name ? nullptr : registers_.get(), first);
  if (fresh) at->second.checks.report_to(*verdict_, "keyspace " + name + ": ");
  return at->second;
}

void Judge::opened(Group& group, NodeId member, const Membership& initial, bool empty) {
  if (!initial.members.empty() && !std::exchange(group.founded, true)) group.checks.founded(initial);
  const bool again = !group.opened.insert(member).second;
  if (group.erased.contains(member) || (again && empty))
    verdict_->fail("a seat is used once",
                   fmt::format("member {:x} of {} begins anew", member.value, group.name));
}

void Judge::members(Group& group, Place place, const Membership& membership) {
  const bool final = !membership.members.empty() && !membership.joint() && membership.departing.empty();
  if (!final || place < group.members_at) return;
  group.members = membership;
  group.members_at = place;
  check_members(group);
}

void Judge::erased(Group& group, NodeId member) {
  group.erased.insert(member);
  group.checks.lost(member);
  check_members(group);
}

void Judge::check_members(const Group& group) {
  for (const NodeId member : group.erased) {
    if (!is_doomed(group.name) && group.members.find(member) != nullptr)
      verdict_->fail("no member is erased",
                     fmt::format("{} counts on {:x}, which is erased", group.name, member.value));
  }
}

std::size_t Judge::voters_of(const std::string& keyspace) const {
  const auto found = groups_.find(keyspace);
  return found == groups_.end() ? 0 : found->second.members.voters().size();
}

void Judge::copy_at(NodeId node, const cluster::Atlas& atlas, bool compare) {
  if (std::exchange(versions_[node], atlas.version()) > atlas.version())
    verdict_->fail("one atlas", fmt::format("node {} goes back to version {}", node.value, atlas.version()));
  if (!compare || atlas.version() <= cluster::charter_version) return;
  const Bytes whole = codec::encode(atlas.since(0));
  if (atlases_.try_emplace(atlas.version(), whole).first->second != whole)
    verdict_->fail("one atlas", fmt::format("node {} has another version {}", node.value, atlas.version()));
}

void Judge::elected(const Group& group) {
  if (calm_) verdict_->fail("sleep", group.name + " elects a leader, and its last one has not failed");
}

}  // namespace quorate::sim::pool
