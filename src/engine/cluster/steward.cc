#include "cluster/steward.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "cluster/rules.h"
#include "cluster/shard_groups.h"
#include "core/codec.h"
#include "core/id_text.h"
#include "core/node_info.h"

namespace quorate::cluster {
namespace {

constexpr Duration between_steps = 20ms;

}  // namespace

void Steward::look_at(Serial serial) {
  unsettled_.insert(serial);
  if (!std::exchange(timer_set_, true)) site_->set_timer(Timer::steward, between_steps);
}

auto Steward::busy_with(Serial serial) {
  busy_.insert(serial);
  return [this, serial](const auto& /*outcome*/) {
    busy_.erase(serial);
    look_at(serial);
  };
}

void Steward::timer() {
  timer_set_ = false;
  for (const Serial serial : std::exchange(unsettled_, {})) {
    const KeyspaceRow* row = site_->atlas.keyspace(serial);
    node::Keyspace* keyspace = site_->replica(serial);
    if (row == nullptr || keyspace == nullptr || busy_.contains(serial)) continue;
    // A leader that has stopped is noticed only by followers that are awake.
    if (row->moving() || !row->next_protocol.empty()) keyspace->wake();
    if (keyspace->leader() == keyspace->self() && step(*row, *keyspace)) look_at(serial);
  }
}

bool Steward::step(const KeyspaceRow& row, node::Keyspace& keyspace) {
  const auto status = keyspace.status();
  const Membership& membership = status.membership;
  const bool stable = !membership.joint() && membership.departing.empty() && !status.rejoining &&
                      status.membership_index <= status.applied && !membership.members.empty();
  if (!stable || admit_strangers(row, membership.members) || report(row, keyspace, membership)) return true;
  const auto unknown = [&](const Member& member) { return row.seat(member.id) == nullptr; };
  if (std::ranges::any_of(membership.members, unknown)) return true;  // the copy is older than the log
  if (change_members(row, keyspace, membership.members)) return true;
  if (row.next_protocol.empty() || row.generation != status.generation.number) return false;
  keyspace.change_protocol(row.next_protocol, busy_with(row.serial));
  return true;
}

// A node that was added by hand to a keyspace of its file is in the pool from then on.
bool Steward::admit_strangers(const KeyspaceRow& row, const std::vector<Member>& members) {
  const Atlas& atlas = site_->atlas;
  for (const Member& member : members) {
    if (atlas.is_seat(member.id) || atlas.node(member.id) != nullptr) continue;
    const NodeInfo info = codec::decode<NodeInfo>(member.context).value_or(NodeInfo());
    Admit admit{member.id, {.name = to_hex(member.id), .peer_urls = info.peer_urls}};
    // The operator has put it in the place of any node that had its address.
    for (const auto& [id, node] : atlas.nodes()) admit.dead.push_back(id);
    if (!effect_of(admit, atlas)) continue;
    calls_->call_again(std::move(admit), busy_with(row.serial));
    return true;
  }
  return false;
}

bool Steward::report(const KeyspaceRow& row, const node::Keyspace& keyspace, const Membership& membership) {
  Report report{row.serial, {}, keyspace.generation().number, keyspace.protocol_name()};
  for (const Member& member : membership.members)
    report.seats.push_back({member.id, member.role == Role::voter ? Stage::voting : Stage::joining});
  for (const Seat& seat : row.seats) {
    if (keyspace.removed(seat.id)) report.seats.push_back({seat.id, Stage::gone});
  }
  const auto news = effect_of(report, site_->atlas);
  if (!news || !site_->atlas.follows(*news)) return false;
  calls_->call_again(std::move(report), busy_with(row.serial));
  return true;
}

// Any seat that is on its way, by chance: one change may be refused until another is done.
bool Steward::change_members(const KeyspaceRow& row, node::Keyspace& keyspace,
                             const std::vector<Member>& base) {
  // An operator's move of a shard names both seats at once. The old one stays until the new one votes.
  const auto lives = [&](const Seat& seat) { return pulse_->alive(site_->atlas.node_of(seat.id)); };
  const bool awaits_heir = is_shard(row) && std::ranges::any_of(row.seats, [&](const Seat& seat) {
                             return seat.stage == Stage::joining && lives(seat);
                           });
  std::vector<Seat> moving;
  std::ranges::copy_if(row.seats, std::back_inserter(moving), [&](const Seat& seat) {
    const bool is_member = std::ranges::count(base, seat.id, &Member::id) != 0;
    if (awaits_heir && is_member && seat.stage == Stage::retiring && lives(seat)) return false;
    if (seat.gateway && seat.stage == Stage::joining) return !is_member;
    if (site_->atlas.is_seat(seat.id)) return seat.stage == Stage::joining || seat.stage == Stage::retiring;
    return is_member && (seat.stage == Stage::retiring || (seat.stage == Stage::joining && !row.pinned));
  });
  if (moving.empty()) return false;
  const Seat& seat = moving[(site_->random() >> 1U) % moving.size()];
  std::vector<Member> members = base;
  const auto member = std::ranges::find(members, seat.id, &Member::id);
  if (member == members.end()) {
    members.push_back({seat.id, Role::learner, {}});
  } else if (seat.stage == Stage::joining) {
    member->role = Role::voter;
  } else if (const auto data = site_->node.stateful().find(node::companion_of(keyspace.id()));
             data != site_->node.stateful().end() && !data->second->lets_go(seat.id)) {
    return true;
  } else if (seat.id != keyspace.self()) {
    members.erase(member);
  } else {
    hand_over(row, keyspace);
    return true;
  }
  keyspace.reconfigure(base, std::move(members), busy_with(row.serial));
  return true;
}

void Steward::hand_over(const KeyspaceRow& row, node::Keyspace& keyspace) {
  std::vector<NodeId> heirs;
  for (const Seat& seat : row.seats) {
    if (seat.stage == Stage::voting && pulse_->alive(site_->atlas.node_of(seat.id))) heirs.push_back(seat.id);
  }
  if (!heirs.empty()) keyspace.transfer(heirs[(site_->random() >> 1U) % heirs.size()], busy_with(row.serial));
}

// One at a time and in the order of the file, so that the atlas lists them so.
void Steward::adopt_files() {
  if (adopting_ || site_->atlas.version() <= charter_version) return;
  for (const Adopt& file : site_->config.files) {
    const node::Keyspace* keyspace = site_->node.keyspace(file.spec.name);
    if (keyspace == nullptr || keyspace->byzantine()) continue;
    const auto news = effect_of(file, site_->atlas);
    if (!news || !site_->atlas.follows(*news)) continue;
    // The first member's settings count. Where that one is down at the founding, the leader's do until it is
    // back.
    const auto status = keyspace->status();
    const auto& members = status.membership.members;
    const auto first =
        std::ranges::find_if(members, [this](const Member& each) { return !site_->atlas.is_seat(each.id); });
    if (first == members.end() || status.leader.none()) continue;
    const bool stands_in = status.is_leader && !pulse_->alive(first->id) &&
                           site_->atlas.keyspace_named(file.spec.name) == nullptr;
    if (first->id != site_->self() && !stands_in) continue;
    Adopt adopt = file;
    adopt.pinned = file.pinned || status.membership.voters().size() != status.membership.members.size();
    adopting_ = true;
    return calls_->call_again(std::move(adopt), [this](const auto&) {
      adopting_ = false;
      site_->settle_soon();
    });
  }
}

}  // namespace quorate::cluster
