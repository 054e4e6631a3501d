#include "recovery/survivors.h"

#include <algorithm>
#include <deque>
#include <set>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "cluster/shard_groups.h"
#include "config/keyspace_text.h"
#include "core/codec.h"
#include "core/id_text.h"
#include "process/memory_budget.h"
#include "quorum/quorum.h"
#include "recovery/or_throw.h"
#include "runtime/holdings.h"
#include "server/logins.h"
#include "server/logless.h"
#include "server/models.h"

namespace quorate::recovery {
namespace {

std::string damage_of(const ReplicaPlace& place, const std::string& keyspace, const char* what) {
  return fmt::format("{}: the copy of '{}' can not be used: {}.", place.directory->location.data, keyspace,
                     what);
}

// The protocol that a keyspace without a replicated log has recorded. Empty for any other.
std::string logless_protocol_in(const ReplicaPlace& place) {
  for (const KeyspaceId group : {place.group, node::companion_of(place.group)}) {
    const Records& records = place.directory->log_of(group).records;
    if (const auto found = records.find(node::Stateful::protocol_key); found != records.end())
      return found->second.str();
  }
  return {};
}

// Where members may lie, a copy that is behind can still confirm the state that the best copy had at its
// position.
struct Confirmation {
  std::string node;
  Index index;
  Bytes digest;
};

std::string trust_in(const std::vector<LogCopy>& copies, const Membership& members,
                     const std::vector<Confirmation>& confirmations, const std::map<Index, Bytes>& digests) {
  std::set<std::string> trusted;
  for (const LogCopy& copy : copies) trusted.insert(copy.place.node);
  const LogCopy& best = copies.front();
  const std::size_t voters = members.voters().size();
  std::string words = fmt::format(
      "You trust {}. Under {}, {} of the {} members may have lied, and no quorum vouches for this state.",
      fmt::join(trusted, " and "), best.protocol->name, quorum::byzantine_faults(voters), voters);
  for (const auto& [node, index, digest] : confirmations) {
    const Bytes& own = digests.at(index);
    if (!own.empty() && own != digest) {
      throw std::runtime_error(
          fmt::format("{} and {} have different states at entry {}, so one of them lies or is damaged. Name "
                      "only the directories "
                      "that you trust",
                      best.place.node, node, index.value));
    }
    words += own.empty() ? fmt::format(" {} is too far behind to confirm any of it.", node)
                         : fmt::format(" {} confirms it up to entry {}.", node, index.value);
  }
  return words;
}

}  // namespace

Survivors::Survivors(std::vector<NodeDirectory> directories, Scratch& scratch)
    : directories_(std::move(directories)), scratch_(&scratch), atlas_(&directories_.at(0).atlas) {
  const NodeDirectory& first = directories_.front();
  for (const NodeDirectory& other : directories_) {
    if (other.identity.cluster != first.identity.cluster) {
      throw std::runtime_error(
          fmt::format("{} is of cluster {}, and {} of cluster {}. Name the directories of one cluster",
                      first.location.data, to_hex(first.identity.cluster), other.location.data,
                      to_hex(other.identity.cluster)));
    }
    if (other.atlas.version() > atlas_->version()) atlas_ = &other.atlas;
  }
}

std::string Survivors::name_of(NodeId member) const {
  const NodeId node = atlas_->is_seat(member) ? atlas_->node_of(member) : member;
  if (const cluster::NodeRow* row = atlas_->node(node); row != nullptr && !row->machine.name.empty())
    return row->machine.name;
  for (const NodeDirectory& directory : directories_) {
    const auto first = directory.identity.initial.find(node);
    if (first != directory.identity.initial.end() && !first->second.name.empty()) return first->second.name;
  }
  return "node " + to_hex(node ? node : member);
}

std::vector<std::string> Survivors::keyspaces() const {
  std::vector<std::string> names;
  for (const auto& [serial, row] : atlas_->keyspaces()) {
    if (serial != cluster::directory_serial && !cluster::is_shard(row)) names.push_back(row.spec.name);
  }
  for (const NodeDirectory& directory : directories_) {
    for (std::string name : directory.states) {
      if (name.ends_with(node::companion_suffix)) name.resize(name.size() - node::companion_suffix.size());
      if (!node::seat_of_state(name) && std::ranges::count(names, name) == 0) names.push_back(name);
    }
  }
  return names;
}

bool Survivors::has_replica_of(const std::string& keyspace) const { return !places_of(keyspace).empty(); }

// A node's own atlas may be older than the newest, and still name a seat that the pool has given up since.
std::vector<ReplicaPlace> Survivors::places_of(const std::string& name) const {
  const cluster::KeyspaceRow* newest = atlas_->keyspace_named(name);
  std::vector<ReplicaPlace> places;
  for (const NodeDirectory& directory : directories_) {
    const NodeId self = directory.identity.node;
    const auto add = [&](NodeId member, KeyspaceId group, const std::string& state, const Membership& first) {
      const bool there = directory.logs.contains(group) || directory.holds_state(state) ||
                         directory.holds_state(state + std::string(node::companion_suffix));
      const bool known =
          !places.empty() && places.back().directory == &directory && places.back().group == group;
      if (there && !known) places.push_back({&directory, name_of(self), member, group, state, first});
    };
    if (newest == nullptr || newest->from_file)
      add(self, node::keyspace_id(name), name, runtime::first_membership(directory.identity));
    for (const cluster::Atlas* atlas : {&directory.atlas, atlas_}) {
      const cluster::KeyspaceRow* row = newest != nullptr ? atlas->keyspace(newest->serial) : nullptr;
      const cluster::Seat* seat = row != nullptr ? atlas->seat_at(*row, self) : nullptr;
      if (seat == nullptr || seat->id == self) continue;
      Membership founders;
      for (const NodeId founder : row->founders) founders.members.push_back({founder, Role::voter, {}});
      add(seat->id, KeyspaceId(seat->id.value), node::state_of_seat(seat->id), founders);
    }
  }
  return places;
}

// Finds the model, and the protocol as far as it is no replicated log's. Those record their own.
void Survivors::identify(Salvaged& keyspace, std::span<const ReplicaPlace> places,
                         const server::Keyspace* configured) const {
  if (keyspace.row != nullptr) {
    keyspace.model = keyspace.row->spec.model;
    keyspace.protocol = keyspace.row->runs;
  }
  bool started = false;
  for (const ReplicaPlace& place : places) {
    if (keyspace.model.empty())
      keyspace.model = or_throw(runtime::noted_model(place.directory->state_path(place.state)));
    if (keyspace.protocol.empty()) keyspace.protocol = logless_protocol_in(place);
    started = started || place.directory->identity.incarnation != 0;
  }
  const auto misfit = [&](const char* what, const std::string& data, const std::string& said) {
    return std::runtime_error(
        fmt::format(R"(keyspace '{}': its data is of the {} "{}", the configuration says "{}")",
                    keyspace.name, what, data, said));
  };
  if (configured != nullptr) {
    if (!keyspace.model.empty() && keyspace.model != configured->model)
      throw misfit("model", keyspace.model, configured->model);
    const bool has_log =
        std::ranges::any_of(places, [](const ReplicaPlace& place) { return !place.log().records.empty(); });
    const server::Logless* logless = server::find_logless(keyspace.protocol);
    if ((has_log || !keyspace.protocol.empty()) && logless != server::find_logless(configured->protocol))
      throw misfit("protocol", logless != nullptr ? logless->name : "of a replicated log",
                   configured->protocol);
    keyspace.model = configured->model;
    if (keyspace.protocol.empty()) keyspace.protocol = configured->protocol;
  }
  // Each start notes the model, but for those of release 0.1, which had only the default one.
  if (keyspace.model.empty() && !started)
    throw std::runtime_error("keyspace '" + keyspace.name +
                             "': its data names no model. Give the node's --config");
  if (keyspace.model.empty()) keyspace.model = server::Keyspace().model;
  if (keyspace.protocol.empty()) keyspace.protocol = server::Keyspace().protocol;
}

Salvaged Survivors::salvage(const std::string& name, const server::Keyspace* configured) {
  Salvaged keyspace{.name = name, .row = atlas_->keyspace_named(name)};
  const std::vector<ReplicaPlace> places = places_of(name);
  identify(keyspace, places, configured);
  if (const server::Logless* logless = server::find_logless(keyspace.protocol)) {
    salvage_stateful(keyspace, places, *logless);
    return keyspace;
  }
  const server::DataModel& model = *or_throw(server::find_data_model(keyspace.model));
  // No log holds a keyspace's first users. A replay without them would judge rights wrongly, and leave it
  // open.
  const server::PasswordHashes first_users = keyspace.row != nullptr
                                                 ? server::first_users_in(keyspace.row->spec.settings)
                                                 : server::PasswordHashes();
  salvage_log(keyspace, places, [&] {
    auto made = model.make(server::MemoryBudget().answers);
    if (model.logins->prepare != nullptr) model.logins->prepare(*made, first_users);
    return made;
  });
  if (!keyspace.state.empty() && model.sharding != nullptr) salvage_shards(keyspace, *model.sharding);
  return keyspace;
}

void Survivors::salvage_log(Salvaged& keyspace, std::span<const ReplicaPlace> places, const MakeModel& make) {
  std::vector<LogCopy> copies;
  for (const ReplicaPlace& place : places) {
    try {
      if (auto copy = look_at(place, keyspace.protocol, *scratch_)) copies.push_back(*std::move(copy));
    } catch (const std::runtime_error& error) {
      keyspace.damage.push_back(damage_of(place, keyspace.name, error.what()));
    }
  }
  std::ranges::stable_sort(copies, std::greater(), [](const LogCopy& copy) { return copy.rank(); });
  for (; !copies.empty(); copies.erase(copies.begin())) {
    const LogCopy& best = copies.front();
    const bool may_lie = best.protocol->faults == FaultModel::byzantine;
    std::vector<Records> votes;
    std::vector<Confirmation> confirmations;
    std::map<Index, Bytes> digests;
    for (const LogCopy& copy : copies) {
      if (copy.follows_log && copy.generation == best.generation) votes.push_back(copy.place.log().records);
      if (!may_lie || copy.place.member == best.place.member) continue;
      try {
        // It works on a copy of its own, since this one may yet become the best.
        const LogCopy again = look_at(copy.place, keyspace.protocol, *scratch_).value();
        std::map<Index, Bytes> at_its_end{{copy.last, {}}};
        replay(again, make(), {}, at_its_end, *scratch_);
        if (at_its_end.at(copy.last).empty()) continue;
        confirmations.push_back({copy.place.node, copy.last, at_its_end.at(copy.last)});
        digests[copy.last] = {};
      } catch (const std::runtime_error& error) {
        keyspace.damage.push_back(damage_of(copy.place, keyspace.name, error.what()));
      }
    }
    Replayed replayed;
    try {
      replayed = replay(best, make(), votes, digests, *scratch_);
    } catch (const std::runtime_error& error) {
      keyspace.damage.push_back(damage_of(best.place, keyspace.name, error.what()));
      continue;
    }
    keyspace.state = best.state;
    keyspace.protocol = best.protocol->name;
    keyspace.changed_protocol = best.generation != 0;
    keyspace.findings.position = replayed.index.value;
    keyspace.members = replayed.members;
    keyspace.findings.kept =
        fmt::format("the log up to entry {}, from {}", replayed.index.value, best.place.node);
    note_missing_voters(keyspace, copies);
    if (replayed.skipped != 0) {
      keyspace.findings.losses.push_back(fmt::format(
          "These members missed {} entries. Later writes are applied without them.", replayed.skipped));
    }
    if (may_lie)
      keyspace.findings.losses.push_back(trust_in(copies, replayed.members, confirmations, digests));
    return;
  }
}

void Survivors::note_missing_voters(Salvaged& keyspace, std::span<const LogCopy> copies) const {
  std::vector<std::string> missing;
  for (const NodeId voter : keyspace.members.voters()) {
    const auto is_whole = [voter](const LogCopy& copy) {
      return copy.place.member == voter && copy.follows_log;
    };
    if (std::ranges::none_of(copies, is_whole)) missing.push_back(name_of(voter));
  }
  if (missing.empty()) return;
  keyspace.findings.losses.push_back(
      fmt::format("Writes that only {} had are lost.", fmt::join(missing, " or ")));
}

void Survivors::salvage_shards(Salvaged& keyspace, const Sharding& sharding) {
  std::deque<OpenState> shards;
  std::set<std::string> losses(keyspace.findings.losses.begin(), keyspace.findings.losses.end());
  const auto open = [&](std::uint64_t id) -> storage::Engine* {
    if (keyspace.row == nullptr) return nullptr;
    Salvaged shard{.name = cluster::ShardGroup{keyspace.row->serial, id}.name(),
                   .protocol = keyspace.protocol};
    salvage_log(shard, places_of(shard.name), sharding.make_shard);
    keyspace.damage.insert(keyspace.damage.end(), shard.damage.begin(), shard.damage.end());
    losses.insert(shard.findings.losses.begin(), shard.findings.losses.end());
    return shard.state.empty() ? nullptr : shards.emplace_back(scratch_->open(shard.state)).engine.get();
  };
  const OpenState first_group = scratch_->open(keyspace.state);
  Findings merged = sharding.merge(*first_group.engine, open);
  or_throw(first_group.engine->flush());
  if (!merged.kept.empty()) {
    keyspace.findings.kept += ", and " + merged.kept;
    keyspace.findings.losses.assign(losses.begin(), losses.end());
  }
  keyspace.findings.losses.insert(keyspace.findings.losses.end(), merged.losses.begin(), merged.losses.end());
}

void Survivors::salvage_stateful(Salvaged& keyspace, std::span<const ReplicaPlace> places,
                                 const server::Logless& logless) {
  const bool accompanies = logless.members != nullptr;
  std::deque<OpenState> states;
  std::vector<StateCopy> copies;
  for (const ReplicaPlace& place : places) {
    const KeyspaceId group = accompanies ? node::companion_of(place.group) : place.group;
    const std::string state = place.state + std::string(accompanies ? node::companion_suffix : "");
    try {
      states.push_back(replay_stateful(*place.directory, group, state, *scratch_));
      copies.push_back(
          {place.node, place.member, states.back().engine.get(), place.directory->log_of(group).records});
    } catch (const std::runtime_error& error) {
      keyspace.damage.push_back(damage_of(place, keyspace.name, error.what()));
    }
  }
  if (copies.empty()) return;
  keyspace.state = scratch_->empty_state();
  const OpenState merged = scratch_->open(keyspace.state);
  auto findings = logless.merge(copies, *merged.engine);
  if (!findings) throw std::runtime_error("keyspace '" + keyspace.name + "': " + findings.error());
  or_throw(merged.engine->flush());
  keyspace.findings = *std::move(findings);
}

}  // namespace quorate::recovery
