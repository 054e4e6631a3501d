#include "cluster/hosting.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "cluster/directory.h"
#include "cluster/rules.h"
#include "cluster/witnesses.h"

namespace quorate::cluster {
namespace {

using Level = node::Tap::Level;

constexpr int opened_at_a_stretch = 16;  // then the other groups get a turn

node::KeyspaceConfig directory_config(const Config& config, const Head& head) {
  node::KeyspaceConfig directory;
  directory.runs = config.directory;
  directory.model = [] { return std::make_unique<Directory>(); };
  directory.settings.heartbeat = head.heartbeat;
  directory.settings.election_timeout = head.election_timeout;
  directory.replica.far = {.sounds = head.adapts,
                           .adapts = head.adapts,
                           .name = config.machine.name,
                           .priority = config.machine.witness_of.empty() ? 1U : 0U};
  directory.replica.flush_after_entries = 2'000;
  directory.replica.answer_timeout = std::clamp<Duration>(4 * head.heartbeat, 1s, 2s);
  directory.storage = config.storage;
  directory.sleeps = true;
  directory.stays_home = true;
  directory.counts = false;
  return directory;
}

// A seat that is no founder knows no members: it gets them with the log, as a node that joins a keyspace
// does.
std::expected<node::KeyspaceConfig, std::string> seat_config(const Config& config, const Atlas& atlas,
                                                             const KeyspaceRow& row, NodeId seat) {
  auto made = row.serial == directory_serial ? directory_config(config, atlas.head()) : config.configure(row);
  if (!made) return made;
  made->name = row.spec.name;
  made->seat = seat;
  made->at_first = true;
  made->expendable = row.count(Stage::voting) >= 3 || row.seat(seat)->stage != Stage::voting;
  made->settings.initial = {};
  if (std::ranges::count(row.founders, seat) == 0) return made;
  // No context: it must be the same at every founder, and what nodes tell of themselves changes.
  for (const NodeId founder : row.founders)
    made->settings.initial.members.push_back({founder, Role::voter, {}});
  return made;
}

KeyspaceId group_of(const KeyspaceRow& row, NodeId member, NodeId self) {
  return member == self ? node::keyspace_id(row.spec.name) : KeyspaceId(member.value);
}

bool is_over_at(const KeyspaceRow& row, NodeId self) {
  const Seat* own = row.from_file ? row.seat(self) : nullptr;
  return own != nullptr && own->stage == Stage::gone;
}

}  // namespace

std::expected<node::Recall::Placed, std::string> placed_by(const Config& config, Atlas atlas) {
  // Else its replicas would stop one by one, and be erased.
  const NodeRow* own = atlas.node(config.self);
  if (atlas.has(config.self) && !own->machine.key.empty() &&
      is_witness(own) == config.machine.witness_of.empty()) {
    return std::unexpected(std::string("the pool knows this node as a ") +
                           (is_witness(own) ? "witness" : "full member") +
                           ". Start it as that, or empty its data directory and let it join as a new node");
  }
  node::Recall::Placed placed;
  std::set<KeyspaceId> seats;
  std::set<KeyspaceId> over;
  for (const auto& [serial, row] : atlas.keyspaces()) {
    if (is_over_at(row, config.self)) over.insert(node::keyspace_id(row.spec.name));
    const Seat* seat = atlas.seat_at(row, config.self);
    if (seat == nullptr || seat->id == config.self) continue;
    seats.emplace(seat->id.value);
    if (auto made = seat_config(config, atlas, row, seat->id)) placed.seats.push_back(*std::move(made));
  }
  for (const Adopt& file : config.files) {
    const KeyspaceRow* row = atlas.keyspace_named(file.spec.name);
    if (row != nullptr && !row->from_file) {
      return std::unexpected(
          "the configuration has the keyspace '" + file.spec.name +
          "', and the pool has created another of that name: take it out of the configuration");
    }
  }
  placed.spent = [self = config.self, atlas = std::make_shared<const Atlas>(std::move(atlas)),
                  seats = std::move(seats), over = std::move(over)](KeyspaceId id) {
    const NodeId member(id.value);
    return over.contains(id) ||
           (atlas->is_seat(member) && atlas->node_of(member) == self && !seats.contains(id));
  };
  return placed;
}

// The node has opened every seat of its copy, unless that could not be done. Such a seat must never begin
// anew: it would have forgotten its votes.
void Hosting::start() {
  const Atlas& atlas = site_->atlas;
  for (const KeyspaceId id : site_->node.take_spent()) {
    std::string state = node::state_of_seat(NodeId(id.value));
    for (const auto& [serial, row] : atlas.keyspaces()) {
      if (row.from_file && node::keyspace_id(row.spec.name) == id) state = row.spec.name;
    }
    site_->node.erase(id, state);
  }
  for (const auto& [serial, row] : atlas.keyspaces()) {
    const Seat* seat = atlas.seat_at(row, site_->self());
    if (seat == nullptr || seat->id == site_->self()) continue;
    node::Keyspace* keyspace = site_->node.find(KeyspaceId(seat->id.value));
    const auto made =
        keyspace == nullptr ? seat_config(site_->config, atlas, row, seat->id) : node::KeyspaceConfig();
    if (!made) site_->say(Level::error, "keyspace " + row.spec.name + ": " + made.error());
    hold(row, seat->id, keyspace);
  }
}

void Hosting::hold(const KeyspaceRow& row, NodeId member, node::Keyspace* keyspace) {
  const KeyspaceId id = group_of(row, member, site_->self());
  Held& held =
      held_[id] = {row.serial, member, member == site_->self() ? row.spec.name : node::state_of_seat(member)};
  holds_.insert(row.serial);
  if (keyspace == nullptr) {
    held.phase = Phase::stopped;
    return;
  }
  site_->open[row.serial] = keyspace;
  site_->serials[id] = row.serial;
  if (failed_early_.erase(id) != 0) held.phase = Phase::failing;
  if (row.serial == directory_serial)
    static_cast<Directory&>(keyspace->model()).on_change([site = site_] { site->settle_soon(); });
}

void Hosting::open(const KeyspaceRow& row, NodeId seat) {
  auto config = seat_config(site_->config, site_->atlas, row, seat);
  const auto opened = config ? site_->node.add_seat(*std::move(config)) : std::unexpected(config.error());
  const std::string it = "keyspace " + row.spec.name + ": ";
  opened ? site_->say(Level::info, it + "this node has a replica now")
         : site_->say(Level::error, it + "its replica can not be opened here: " + opened.error());
  hold(row, seat, opened.value_or(nullptr));
}

bool Hosting::is_wanted(const Held& held) const {
  const KeyspaceRow* row = site_->atlas.keyspace(held.serial);
  if (row == nullptr) return false;
  // The row may not know of a member that was added by hand yet.
  return held.member == site_->self() ? !is_over_at(*row, held.member) : row->seat(held.member) != nullptr;
}

bool Hosting::settle() {
  const bool closed = let_go();
  return take_up() || closed;
}

bool Hosting::let_go() {
  bool any = false;
  for (auto at = held_.begin(); at != held_.end();) {
    auto& [id, held] = *at;
    const bool wanted = is_wanted(held);
    if (held.phase == Phase::failing || (held.phase == Phase::open && !wanted)) {
      close(id, held);
      any = true;
    }
    if (held.phase == Phase::released) {
      site_->node.unload(id);
      held.phase = Phase::stopped;
    }
    if (held.phase != Phase::stopped || wanted) {
      ++at;
      continue;
    }
    site_->node.erase(id, held.state);
    holds_.erase(held.serial);
    taken_up_ = 0;  // the keyspace may have a later seat here
    at = held_.erase(at);
  }
  return any;
}

void Hosting::close(KeyspaceId id, Held& held) {
  node::Keyspace& keyspace = *site_->open.extract(held.serial).mapped();
  site_->serials.erase(id);
  if (held.phase == Phase::open)
    site_->say(Level::info, "keyspace " + keyspace.name() + ": its replica leaves this node");
  held.phase = Phase::closing;
  keyspace.close();
  const auto release = [this, id, alive = std::weak_ptr(alive_)] {
    if (alive.expired()) return;
    held_.at(id).phase = Phase::released;
    site_->settle_soon();
  };
  site_->listener != nullptr ? site_->listener->closing(keyspace, release) : release();
}

bool Hosting::take_up() {
  int opened = 0;
  for (const KeyspaceRow* changed : site_->atlas.changed_since(taken_up_)) {
    const KeyspaceRow& row = *changed;
    if (holds_.contains(row.serial)) continue;
    if (node::Keyspace* own = row.from_file ? site_->node.keyspace(row.spec.name) : nullptr) {
      hold(row, site_->self(), own);
      site_->settle_soon();  // it may be over already
      ++opened;
      continue;
    }
    const Seat* seat = site_->atlas.seat_at(row, site_->self());
    if (seat == nullptr || seat->id == site_->self()) continue;
    if (opened++ >= opened_at_a_stretch) {
      site_->settle_soon();
      return true;
    }
    open(row, seat->id);
  }
  taken_up_ = site_->atlas.version();
  return opened != 0;
}

// Nobody replaces a member that is pinned to this node. A restart may repair it, as without a pool.
bool Hosting::failed(node::Keyspace& keyspace) {
  const KeyspaceRow* row = keyspace.seated() ? nullptr : site_->atlas.keyspace_named(keyspace.name());
  if (!keyspace.seated() && (row == nullptr || row->pinned)) return false;
  const auto held = held_.find(keyspace.id());
  if (held == held_.end()) {
    failed_early_.insert(keyspace.id());
  } else if (held->second.phase == Phase::open) {
    held->second.phase = Phase::failing;
  }
  site_->settle_soon();
  return true;
}

void Hosting::tend() {
  for (auto& [id, held] : held_) {
    if (held.phase != Phase::stopped || held.reported) continue;
    const KeyspaceRow* row = site_->atlas.keyspace(held.serial);
    const Seat* seat = row != nullptr ? row->seat(held.member) : nullptr;
    // Asked first here, so that a refusal does not keep the directory awake.
    const Fail fail{held.serial, held.member};
    if (seat == nullptr || seat->stage >= Stage::retiring || !effect_of(fail, site_->atlas)) continue;
    held.reported = true;
    calls_->call_again(fail, [this, group = id](const auto&) {
      if (const auto still = held_.find(group); still != held_.end()) still->second.reported = false;
    });
  }
}

std::vector<Serial> Hosting::stopped() const {
  std::vector<Serial> serials;
  for (const auto& [id, held] : held_) {
    if (held.phase == Phase::stopped) serials.push_back(held.serial);
  }
  return serials;
}

}  // namespace quorate::cluster
