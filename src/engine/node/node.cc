#include "node/node.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "core/id_text.h"
#include "node/prepared_state.h"

namespace quorate::node {
namespace {

constexpr KeyspaceId of_the_node{};  // no group has this id
constexpr TimerId tend_timer{1};

}  // namespace

Node::Node(Config config, Io& io, Store& store, Tap& tap)
    : config_(std::move(config)),
      io_(&io),
      store_(&store),
      tap_(&tap),
      fit_(config_.self, keyspaces_, lanes_, tap),
      roster_(config_, keyspaces_, io, tap),
      space_(config_, all_, stateful_, lanes_, tap) {}

Node::~Node() { destroy_groups(); }

// The other groups go first: they may use a keyspace until their end.
void Node::destroy_groups() {
  close();
  found_ = {};
  seating_ = nullptr;
  fit_.seat_by(nullptr);
  roster_.seat_by(nullptr);
  std::erase_if(groups_, [this](const auto& group) { return !keyspaces_.contains(group.first); });
  stateful_.clear();
  keyspaces_.clear();
  all_.clear();
  apart_.clear();
  groups_.clear();
}

// Starting.

std::expected<void, std::string> Node::recover() {
  auto found = node::recover(config_, *store_, *tap_);
  if (!found) return std::unexpected(found.error());
  found_ = std::move(*found);
  return {};
}

std::expected<void, std::string> Node::start() {
  spent_ = std::move(found_.spent);
  accompanied_ = std::move(found_.accompanied);
  for (const auto& keyspace : config_.keyspaces) {
    if (keyspace.stays_home && keyspace.counts) Lanes::count(lanes_.home(), 1);  // the others go elsewhere
  }
  for (auto& keyspace : std::exchange(config_.keyspaces, {})) {
    if (keyspace.stays_home && keyspace.counts) Lanes::count(lanes_.home(), -1);
    if (auto added = add(std::move(keyspace)); !added) return added;
  }
  for (auto& [id, opened] : found_.stateful) add(std::move(opened));
  for (const auto& group : std::exchange(config_.groups, {})) {
    if (auto added = add(group); !added) return added;
  }
  found_ = {};
  roster_.link();
  for (auto& [id, keyspace] : apart_) keyspace->start();
  for (auto& [id, group] : groups_) {
    if (!to_close_.contains(id)) group->start();
  }
  space_.watch(false);
  tend_later();
  return {};
}

std::expected<void, std::string> Node::add(KeyspaceConfig config) {
  const std::string name = config.name;
  const KeyspaceId id = config.group();
  if (group(id) != nullptr) return std::unexpected("keyspace '" + name + "' is there twice");
  note_model(config);
  Recovered& log = found_.log[id];
  tap_->say(Tap::Level::info,
            fmt::format("keyspace {}: {} entries in the log{}", name, log.log.size(),
                        log.snapshot ? " behind a snapshot at " + to_string(log.snapshot->index) : ""));
  tap_->opened(make(std::move(config), std::move(found_.states.at(id)), std::move(log)));
  return {};
}

void Node::note_model(const KeyspaceConfig& config) {
  if (config.seat || config.model_name.empty() || store_->note_model(config.name, config.model_name)) return;
  tap_->say(Tap::Level::warning,
            fmt::format("keyspace {0}: can not note its model in {1}/state/{0}; the next start tries again",
                        config.name, store_->directory()));
}

Stateful& Node::add(Opened opened) {
  KeyspaceConfig& config = opened.config;
  const KeyspaceId id = config.group();
  config.settings.self = config.seat ? config.seat : config_.self;
  if (!config.seat) config.settings.initial = config_.initial;
  if (config.accompanies) {
    opened.members = find(companion_of(id));
    accompanied_.insert(companion_of(id));
  } else {
    note_model(config);
    roster_.note(id, config_.initial);
    fit_.has_alone({config.name, std::string(config.descriptor().name), 0, {}, config.model_name});
  }
  const MakeStateful make = config.stateful;
  std::unique_ptr<Stateful> made = make(*this, std::move(opened));
  Stateful& group = *made;
  stateful_[id] = &group;
  groups_[id] = std::move(made);
  if (group.forgot()) {
    tap_->say(Tap::Level::error, "keyspace " + group.config().name +
                                     ": REPAIR: this node has lost data, and gets it from the other members");
  }
  return group;
}

Keyspace& Node::make(KeyspaceConfig config, Found::State state, Recovered log) {
  const KeyspaceId id = config.group();
  lanes_.gather();
  fit_.has_protocols_of(config);
  config.settings.self = config.replica.self = config.seat ? config.seat : config_.self;
  if (!config.seat) config.settings.initial = config_.initial;
  config.replica.incarnation = config_.incarnation;
  config.replica.signing = {config_.keys, Bytes::adopt(to_string(cluster()) + "/" + config.name), {}};
  for (const auto& [sponsor, info] : config_.sponsors) config.replica.signing.sponsors.push_back(sponsor);

  tap_->recovered(id, log, replica::State::read_applied(*state.live).index);
  const Lane::Visit visit(config.stays_home ? lanes_.home() : lanes_.emptiest());
  if (auto start = begin_log_after_state(config, *state.live, log); !start) {
    halt("keyspace '" + config.name + "': its restored state can not be written: " + start.error());
  } else if (!start->empty()) {
    persist(id, Ticket(), *std::move(start));
  }
  auto made = std::make_unique<Keyspace>(*this, std::move(config), std::move(state.home),
                                         std::move(state.live), std::move(log));
  Keyspace& keyspace = *made;
  all_[id] = &keyspace;
  if (keyspace.apart()) {
    apart_[id] = std::move(made);
  } else {
    groups_[id] = std::move(made);
  }
  if (keyspace.seated()) return keyspace;
  keyspaces_[id] = &keyspace;
  const Membership known = keyspace.status().membership;
  roster_.note(id, known.members.empty() ? config_.initial : known);
  return keyspace;
}

std::expected<void, std::string> Node::add(const GroupConfig& config) {
  const KeyspaceId id = keyspace_id(config.name);
  const std::string it = "participant '" + config.name + "'";
  if (group(id) != nullptr) return std::unexpected(it + ": a keyspace or another participant has that name");
  if (keyspaces_.empty()) roster_.note(id, config_.initial);
  auto group = config.make(*this, id, std::move(found_.log[id]));
  if (!group) return std::unexpected(it + " was not made");
  groups_[id] = std::move(group);
  return {};
}

Keyspace* Node::keyspace(const std::string& name) {
  const auto found =
      std::ranges::find_if(keyspaces_, [&](const auto& each) { return each.second->name() == name; });
  return found == keyspaces_.end() ? nullptr : found->second;
}

std::vector<const Keyspace*> Node::keyspaces() const {
  std::vector<const Keyspace*> all;
  all.reserve(keyspaces_.size());
  for (const auto& [id, keyspace] : keyspaces_) all.push_back(keyspace);
  return all;
}

Keyspace* Node::find(KeyspaceId id) const {
  const auto found = all_.find(id);
  return found == all_.end() ? nullptr : found->second;
}

Group* Node::group(KeyspaceId id) const {
  const auto found = groups_.find(id);
  return found == groups_.end() ? find(id) : found->second.get();
}

// What its pool wants.

void Node::seat_by(Seating& seating) {
  lanes_.gather();
  seating_ = &seating;
  fit_.seat_by(seating_);
  roster_.seat_by(seating_);
  roster_.link();
}

std::expected<Keyspace*, std::string> Node::add_seat(KeyspaceConfig config) {
  auto home = store_->home(config);
  auto live = replica::Replica::recover_state(*home, {});
  if (!live) return std::unexpected(live.error().what);
  std::optional<Opened> companion;
  if (config.stateful) {
    auto opened = Stateful::open(config.companion(), *store_, {}, true);
    if (!opened) return std::unexpected(opened.error());
    companion = *std::move(opened);
  }
  Keyspace& keyspace = make(std::move(config), {std::move(home), std::move(*live)}, {});
  tap_->opened(keyspace);
  keyspace.start();
  if (companion) add(*std::move(companion)).start();
  return &keyspace;
}

void Node::unload(KeyspaceId id) {
  Keyspace* keyspace = find(id);
  if (keyspace == nullptr) return;
  lanes_.gather();
  keyspace->close();
  if (const auto companion = stateful_.extract(companion_of(id))) {
    companion.mapped()->close();
    io_->end_flush(companion.key());
    groups_.erase(companion.key());
  }
  Io& its = keyspace->lane().io();
  its.end_flush(id);
  if (&its != io_) its.hand_over_log();  // before the end of the group, which the home lane writes
  all_.erase(id);
  const bool configured = keyspaces_.erase(id) != 0;
  apart_.erase(id);
  groups_.erase(id);
  if (!configured) return;
  roster_.forget(id);
  roster_.link();
}

void Node::erase(KeyspaceId id, const std::string& state) {
  unload(id);
  const auto end = [this](KeyspaceId group, const std::string& its) {
    if (auto erased = store_->erase_state(its); !erased)
      tap_->say(Tap::Level::warning, erased.error() + "; the next start tries again");
    io_->append(group, Ticket(UINT64_MAX), {storage::end_of_group()});
  };
  if (accompanied_.erase(id) != 0) end(companion_of(id), state + std::string(companion_suffix));
  end(id, state);
  tap_->erased(id);
}

// A turn.

void Node::receive(NodeId from, KeyspaceId group, const Bytes& frame) {
  if (group == busy_channel()) {
    if (const auto time = codec::decode<Duration>(frame)) lanes_.peer_is_busy(from, *time);
    return;
  }
  weigh(frame.size());
  if (space_.exhausted() && too_full_for(group)) return;
  if (const auto found = groups_.find(group); found != groups_.end())
    return found->second->receive(from, frame);
  if (const auto found = keyspaces_.find(group); found != keyspaces_.end())
    found->second->receive(from, frame);
}

// Members that may lie do not stop writing because one of them says that its disk is full. That member drops
// their frames instead, so that it falls behind rather than ends when its log can not be written.
bool Node::too_full_for(KeyspaceId id) const {
  if (const auto found = stateful_.find(id); found != stateful_.end())
    return found->second->members() == nullptr;
  const Keyspace* keyspace = find(id);
  return keyspace != nullptr && keyspace->byzantine();
}

void Node::timer(KeyspaceId group, TimerId id) {
  if (group == of_the_node) return tend();
  if (Group* its = this->group(group)) its->timer(id);
}

void Node::persisted(KeyspaceId group, Ticket upto) {
  if (Group* its = this->group(group)) its->persisted(upto);
}

void Node::disconnected(NodeId peer) {
  lanes_.peer_is_gone(peer);
  if (seating_ != nullptr) seating_->link_lost(peer);
}

bool Node::turn() {
  if (!to_close_.empty()) close_failed();
  Lane& home = lanes_.home();
  bool more = home.turn();
  for (auto& [id, group] : groups_) more |= group->turn();
  return space_.watch_as_the_log_grows() || more || home.stirred() || !to_close_.empty();
}

void Node::close() {
  for (auto& [id, group] : groups_) group->close();
  for (auto& [id, keyspace] : apart_) keyspace->close();
}

void Node::tend_later() {
  if (config_.tend_interval != Duration())
    io_->set_timer(of_the_node, tend_timer, io_->env().now + config_.tend_interval);
}

// What needs no haste, but must happen while nothing else does.
void Node::tend() {
  lanes_.gather();
  space_.bound_log();
  space_.watch(true);
  for (const auto& [id, keyspace] : all_) keyspace->tend();
  for (const auto keyspace : roster_.removed_from(id())) left(keyspace, "the log records the removal");
  tend_later();
}

// What groups want.

void Node::persist(KeyspaceId group, Ticket ticket, std::vector<Write> writes) {
  lanes_.here().persist(group, ticket, std::move(writes));
}

// The home lane looks at the disk, and may have nothing else to do.
void Node::logged(std::size_t bytes) {
  if (space_.logged(bytes) && lanes_.home().foreign()) io_->wake();
}

void Node::at_home(KeyspaceId id, std::move_only_function<void(Keyspace&)> call) {
  lanes_.home().run([this, id, call = std::move(call)]() mutable {
    if (Keyspace* keyspace = find(id)) call(*keyspace);
  });
}

void Node::halt(const std::string& reason) {
  if (lanes_.home().foreign()) return lanes_.home().run([this, reason] { halt(reason); });
  if (halted_) return;
  halted_ = reason;
  tap_->say(Tap::Level::critical, "this node stops: " + reason);
  tap_->halts(reason);
}

void Node::fail(Keyspace& keyspace, const std::string& reason) {
  if (lanes_.home().foreign())
    return at_home(keyspace.id(), [this, reason](Keyspace& its) { fail(its, reason); });
  if (seating_ == nullptr || !seating_->failed(keyspace)) return stop_alone(keyspace.id(), reason);
  tap_->say(Tap::Level::critical, "a replica stops, and this node goes on without it: " + reason);
}

// The group may still be under construction, and the pool may not exist yet. So the next turn decides.
void Node::fail(Stateful& group, const std::string& reason) { to_close_.try_emplace(group.id(), reason); }

void Node::stop_alone(KeyspaceId id, const std::string& reason) {
  if (failed_.contains(id)) return;
  if (!on_keyspace_failed_ || !on_keyspace_failed_(id, reason)) return halt(reason);
  lanes_.gather();
  failed_.insert(id);
  to_close_.try_emplace(id, reason);
  if (const auto companion = stateful_.find(companion_of(id)); companion != stateful_.end())
    companion->second->fail(reason);
  tap_->say(Tap::Level::critical,
            "a keyspace stops until this node is restarted, and the others go on: " + reason);
}

// No group is closed from within one of its own calls.
void Node::close_failed() {
  for (const auto& [id, reason] : std::exchange(to_close_, {})) {
    if (Group* its = group(id)) its->close();
    const auto stateful = stateful_.find(id);
    if (stateful == stateful_.end()) continue;
    Keyspace* members = stateful->second->members();
    members != nullptr ? fail(*members, reason) : stop_alone(id, reason);
  }
}

void Node::changed(Keyspace& keyspace) {
  if (seating_ == nullptr) return;
  if (!lanes_.home().foreign()) return seating_->changed(keyspace);
  at_home(keyspace.id(), [this](Keyspace& its) { changed(its); });
}

void Node::membership_changed(KeyspaceId keyspace, const Membership& membership) {
  if (lanes_.home().foreign())
    return at_home(keyspace, [this, membership](Keyspace& its) { membership_changed(its.id(), membership); });
  if (keyspaces_.contains(keyspace) || stateful_.contains(keyspace)) {
    lanes_.gather();
    roster_.note(keyspace, membership);
    roster_.link();
  }
  tap_->membership_changed(keyspace, membership);
}

void Node::keep_key(NodeId member, const std::string& key) {
  if (io_->key_of(member) == key) return;
  if (member == id())
    return halt("the members know this node by another key than node.key holds: restore that file");
  lanes_.gather();
  io_->keep_key(member, key);
}

void Node::change_protocol(Keyspace& keyspace, const std::string& protocol, ProtocolChanged done) {
  if (keyspace.lane().foreign() && lanes_.home().foreign()) {  // only the home lane may visit another
    return lanes_.home().run(
        [this, id = keyspace.id(), protocol, done = lanes_.home().back(std::move(done))]() mutable {
          Keyspace* its = find(id);
          its != nullptr ? change_protocol(*its, protocol, std::move(done))
                         : done(std::unexpected("the keyspace has left this node"));
        });
  }
  if (auto able = fit_.all_run(keyspace, protocol); !able) return done(std::unexpected(able.error()));
  if (seating_ != nullptr && keyspace.may_lie_under(protocol))
    return done(std::unexpected("a pool trusts its nodes, so its keyspaces can not run " + protocol));
  keyspace.change_protocol(protocol,
                           [done = std::move(done)](replica::Outcome<replica::Generation> outcome) mutable {
                             if (outcome) return done(*std::move(outcome));
                             done(std::unexpected(std::string(replica::to_string(outcome.error()))));
                           });
}

// Its removal.

void Node::told_removed(NodeId by, const std::vector<KeyspaceId>& from) {
  for (const auto keyspace : from) {
    if (roster_.believes(by, keyspace)) left(keyspace, "node " + to_hex(by) + " says so");
  }
}

// A node of a pool stays, whatever keyspaces it holds.
void Node::left(KeyspaceId keyspace, const std::string& how_known) {
  if (seating_ == nullptr && roster_.left(keyspace, how_known)) leave(how_known);
}

void Node::leave(const std::string& how_known) {
  if (removed_) return;
  lanes_.gather();
  removed_ = true;
  tap_->say(Tap::Level::critical,
            fmt::format("the cluster has removed this member, {:x}, for good ({})", id().value, how_known));
  if (auto marked = store_->mark_removed(); !marked) tap_->say(Tap::Level::warning, marked.error());
  if (on_removed_) return on_removed_();
  halt("it is no longer a member of the cluster");
}

}  // namespace quorate::node
