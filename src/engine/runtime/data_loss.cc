#include "runtime/data_loss.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

namespace quorate::runtime {
namespace {

constexpr const char* way_back =
    "Bring its latest data back. Or remove this member, empty its data directory and let it join as a new "
    "one";

}  // namespace

DataLossDetector::DataLossDetector(const node::Node& node, const Identity& identity,
                                   std::string data_directory, std::string log_directory)
    : node_(node),
      data_directory_(std::move(data_directory)),
      log_directory_(std::move(log_directory)),
      sole_founder_(identity.initial.size() == 1 && identity.initial.contains(identity.node)),
      founds_now_(identity.incarnation == 1 && identity.initial.contains(identity.node)) {}

// The members of a Byzantine keyspace may lie. So may the nodes of a chain, which has no log of members.
bool DataLossDetector::trusts_peers() const {
  return std::ranges::none_of(node_.keyspaces(), &node::Keyspace::byzantine) &&
         std::ranges::all_of(node_.stateful(),
                             [](const auto& each) { return each.second->members() != nullptr; });
}

std::optional<std::string> DataLossDetector::judge_mark(NodeId witness, Progress::Verdict verdict) const {
  if (verdict == Progress::Verdict::set_back) {
    return fmt::format(
        "the data directory {} is an old copy: node {:x} has seen this node write more than its log holds, "
        "so "
        "it has forgotten votes and writes that it acknowledged. {}",
        data_directory_, witness.value, way_back);
  }
  if (verdict == Progress::Verdict::consistent || !trusts_peers()) return std::nullopt;
  return fmt::format(
      "member {:x} has already been bootstrapped: node {:x} has seen it take part, and what it promised then "
      "is not in the data directory {}. {}",
      node_.id().value, witness.value, data_directory_, way_back);
}

// After a crash, the members are only known once the log is replayed.
bool DataLossDetector::was_always_alone() const {
  const auto has_only_this_node = [](const auto& each) {
    return each.second.members.size() == 1 && each.second.departing.empty();
  };
  return sole_founder_ && std::ranges::all_of(node_.roster().memberships(), has_only_this_node) &&
         std::ranges::all_of(node_.keyspaces(), &node::Keyspace::applied_recovered_log);
}

// A cluster's id follows from its name and its first members. So a first member that has lost its disk founds
// a cluster with the same id again, and only the calls of the real one show that. Two kinds of call can not
// come from the cluster that this node knows:
//  - any call, if this node is its only member and has never added another;
//  - the call of a node of a pool, if this node was never asked to found one. That takes every member.
std::optional<std::string> DataLossDetector::judge_caller(NodeId caller, const net::Hosted& theirs) const {
  if (node_.seating() != nullptr || (!sole_founder_ && !founds_now_)) return std::nullopt;
  const auto keyspaces = node_.keyspaces();
  const auto removed_it = [caller](const node::Keyspace* each) { return each->once_removed(caller); };
  const auto is_there_too = [&theirs](const node::Keyspace* each) {
    return std::ranges::count(theirs.keyspaces, each->name(), &net::HostedKeyspace::name) != 0;
  };
  const bool unknown_pool = founds_now_ && theirs.pooled && !heard_of_a_pool_ && trusts_peers();
  const bool unknown_member = (theirs.pooled || std::ranges::any_of(keyspaces, is_there_too)) &&
                              was_always_alone() && std::ranges::none_of(keyspaces, removed_it);
  if (!unknown_pool && !unknown_member) return std::nullopt;
  return fmt::format(
      "node {0:x} counts this node as a member of a cluster that the data directory {1} knows nothing of{2}: "
      "the directory was emptied, or is an old copy. This node would be a second cluster, and what it has "
      "acknowledged since is not in the real one. If that cluster is obsolete, stop its nodes and delete "
      "{3}/outdated. If not, this node has to rejoin it. {4}",
      caller.value, data_directory_, theirs.pooled ? in_a_pool_note : "", log_directory_, way_back);
}

}  // namespace quorate::runtime
