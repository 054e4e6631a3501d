#include "pod/plan.h"

#include <algorithm>

#include <fmt/format.h>

namespace quorate::cli::pod {

using quoratepb::PoolKeyspace;
using quoratepb::PoolNode;
using quoratepb::PoolReplica;

const PoolNode* Plan::self() const {
  const PoolNode* found = nullptr;
  for (const PoolNode& each : pool_.nodes()) {
    if (each.name() == spec_.name && each.state() == "alive" &&
        (found == nullptr || each.duty() != "leaving"))
      found = &each;
  }
  return found;
}

bool Plan::leads() const { return self() != nullptr && pool_.directory().leader() == self()->id(); }

bool Plan::has_replica() const {
  if (!pool_.founded()) return true;
  const PoolKeyspace* first = keyspace(spec_.keyspaces.front().name);
  return first != nullptr && self() != nullptr &&
         std::ranges::any_of(first->replicas(), [this](const auto& each) {
           return each.node() == self()->id() && each.stage() == "voting";
         });
}

const PoolKeyspace* Plan::keyspace(const std::string& name) const {
  const auto found = std::ranges::find(pool_.keyspaces(), name, &PoolKeyspace::name);
  return found == pool_.keyspaces().end() ? nullptr : &*found;
}

std::uint32_t Plan::serving(std::uint32_t pods) const {
  return static_cast<std::uint32_t>(std::ranges::count_if(pool_.nodes(), [&](const PoolNode& each) {
    return spec_.ordinal_of(each.name()).value_or(pods) < pods && each.state() == "alive" &&
           each.duty() == "active";
  }));
}

// Nodes that joined from outside the StatefulSet are their operator's.
bool Plan::is_surplus(const PoolNode& node, std::uint32_t pods) const {
  return pods != 0 && spec_.ordinal_of(node.name()).value_or(0) >= pods;
}

// A keyspace shrinks to the nodes that stay, be they alive or not. So most of them must be.
Plan::Changes Plan::removals(std::uint32_t pods) const {
  Changes all;
  for (const PoolNode& each : pool_.nodes()) {
    if (2 * serving(pods) <= pods || !is_surplus(each, pods) || each.duty() == "leaving") continue;
    all.push_back({{}, fmt::format("the StatefulSet has {} pods, so node {} leaves", pods, each.name())});
    all.back().request.set_remove(fmt::format("{:x}", each.id()));
  }
  return all;
}

Plan::Changes Plan::creations(std::uint32_t pods) const {
  Changes all;
  for (const KeyspaceSpec& wanted : spec_.keyspaces) {
    if (&wanted == &spec_.keyspaces.front() || keyspace(wanted.name) != nullptr || serving(pods) == 0)
      continue;
    all.push_back({{}, "keyspace " + wanted.name + " is created"});
    auto& create = *all.back().request.mutable_create();
    create.set_name(wanted.name);
    create.set_model(wanted.model);
    create.set_protocol(wanted.protocol);
    create.set_port(wanted.port);
    create.set_replicas(std::min(wanted.copies, serving(pods)));
    for (const auto& setting : wanted.settings) {
      // The chart's values have no other place for what `quorate keyspace create --open` says.
      const bool of_login = setting == "open=true" || setting == "open=false";
      of_login ? create.set_open(setting == "open=true") : create.add_settings(setting);
    }
  }
  return all;
}

// A keyspace grows when all pods are there, so that the pool has all zones to choose from. It does not shrink
// because pods are down.
Plan::Changes Plan::amendments(std::uint32_t pods, bool complete) const {
  const bool shrinking =
      std::ranges::any_of(pool_.nodes(), [&](const auto& each) { return is_surplus(each, pods); });
  Changes all;
  for (const KeyspaceSpec& wanted : spec_.keyspaces) {
    const PoolKeyspace* found = keyspace(wanted.name);
    if (found == nullptr || pods == 0) continue;
    const auto amend = [&](const std::string& words) {
      all.push_back({{}, "keyspace " + wanted.name + " " + words});
      all.back().request.mutable_amend()->set_name(wanted.name);
      return all.back().request.mutable_amend();
    };
    const std::uint32_t most = std::min(wanted.copies, pods);
    const std::uint32_t possible = std::min(most, serving(pods));
    const bool grows = complete && found->wanted_replicas() < possible;
    const bool shrinks = found->wanted_replicas() > most && possible == most && !shrinking;
    if (found->pinned()) amend("may move from now on")->set_pin(quoratepb::PoolAmend::MOVABLE);
    if (grows || shrinks) amend(fmt::format("is to have {} replicas", possible))->set_replicas(possible);
    if (found->protocol() != wanted.protocol && found->next_protocol().empty())
      amend("is to run " + wanted.protocol)->set_protocol(wanted.protocol);
  }
  return all;
}

// A keyspace that has no leader can not move. It must not keep the clients of the others out.
std::string Plan::lack_in(const PoolKeyspace& keyspace) const {
  if (keyspace.leader() == 0 || keyspace.pinned()) return {};
  for (const PoolReplica& replica : keyspace.replicas()) {
    const auto holder = std::ranges::find(pool_.nodes(), replica.node(), &PoolNode::id);
    if (holder == pool_.nodes().end() || holder->name() != spec_.name) continue;
    if (holder->id() != self()->id())
      return "keyspace " + keyspace.name() + " still counts on the volume that this pod had before";
    if (replica.stage() == "joining") return "its replica of keyspace " + keyspace.name() + " catches up";
  }
  return {};
}

std::string Plan::lack(std::uint32_t pods) const {
  if (self() == nullptr) return "the pool has not heard of its node yet";
  if (self()->duty() == "leaving") return "the pool removes its node";
  for (const KeyspaceSpec& wanted : spec_.keyspaces) {
    const PoolKeyspace* found = keyspace(wanted.name);
    if (found == nullptr) return "keyspace " + wanted.name + " is not created yet";
    if (found->model() != wanted.model || found->port() != wanted.port)
      return fmt::format("the pool has a keyspace {} already, with the model {} at port {}", wanted.name,
                         found->model(), found->port());
    const auto voters = std::ranges::count(found->replicas(), "voting", &PoolReplica::stage);
    const std::uint32_t most = std::min(wanted.copies, pods);
    if (found->leader() != 0 && 2 * voters <= std::ptrdiff_t{most})
      return fmt::format("keyspace {} has {} of its {} replicas", wanted.name, voters, most);
  }
  for (const PoolKeyspace& each : pool_.keyspaces()) {
    if (std::string why = lack_in(each); !why.empty()) return why;
  }
  return lack_in(pool_.directory());
}

}  // namespace quorate::cli::pod
