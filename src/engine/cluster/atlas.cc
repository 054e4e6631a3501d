#include "cluster/atlas.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/codec.h"
#include "core/id_text.h"

namespace quorate::cluster {
namespace {

// The id of a seat: this tag, 32 bits that count the pool's seats, and 16 for the number of its node.
constexpr std::uint64_t seat_tag = 0x5ea7;

// Release 0.3 does not start with a record that it does not know. This one keeps it from running a pool whose
// policy it would not enforce, and from replaying a directory's log that it would misread.
constexpr const char* policy_record = "policy";

template <class Map, class Key>
const typename Map::mapped_type* row_in(const Map& rows, const Key& key) {
  const auto found = rows.find(key);
  return found == rows.end() ? nullptr : &found->second;
}

}  // namespace

const Seat* KeyspaceRow::seat(NodeId id) const {
  const auto found = std::ranges::find(seats, id, &Seat::id);
  return found == seats.end() ? nullptr : &*found;
}

std::size_t KeyspaceRow::count(Stage stage) const {
  return static_cast<std::size_t>(std::ranges::count_if(
      seats, [stage](const Seat& seat) { return seat.stage == stage && !seat.gateway; }));
}

const NodeRow* Atlas::node(NodeId id) const { return row_in(nodes_, id); }
const KeyspaceRow* Atlas::keyspace(Serial serial) const { return row_in(keyspaces_, serial); }

// A node that is being replaced has the name of its successor.
const NodeRow* Atlas::node_named(std::string_view name) const {
  const NodeRow* best = nullptr;
  for (const auto& [id, row] : nodes_) {
    if (row.duty == Duty::removed || (row.machine.name != name && to_hex(id) != name)) continue;
    if (best == nullptr || row.duty < best->duty) best = &row;
  }
  return best;
}

const KeyspaceRow* Atlas::keyspace_named(std::string_view name) const {
  const Serial* serial = row_in(named_, name);
  return serial == nullptr ? nullptr : keyspace(*serial);
}

const Seat* Atlas::seat_at(const KeyspaceRow& row, NodeId node) const {
  const auto found = std::ranges::find_if(
      row.seats, [&](const Seat& seat) { return seat.stage != Stage::gone && node_of(seat.id) == node; });
  return found == row.seats.end() ? nullptr : &*found;
}

bool Atlas::has(NodeId id) const {
  const NodeRow* row = node(id);
  return row != nullptr && row->duty != Duty::removed;
}

std::size_t Atlas::count(Duty duty) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(nodes_, [duty](const auto& each) { return each.second.duty == duty; }));
}

NodeId Atlas::seat_id(std::uint64_t count, std::uint32_t node_number) {
  return NodeId(seat_tag << 48U | count << 16U | node_number);
}

// Ids that come of etcd's flags are hashes, and may have the tag by chance.
bool Atlas::is_seat(NodeId member) const {
  return member.value >> 48U == seat_tag && !nodes_.contains(member);
}

NodeId Atlas::node_of(NodeId member) const {
  if (!is_seat(member)) return member;
  const NodeId* id = row_in(numbered_, static_cast<std::uint32_t>(member.value & 0xffffU));
  return id == nullptr ? NodeId() : *id;
}

std::vector<const KeyspaceRow*> Atlas::changed_since(Version version) const {
  std::vector<const KeyspaceRow*> rows;
  for (auto at = by_version_.upper_bound({version, UINT64_MAX}); at != by_version_.end(); ++at)
    rows.push_back(keyspace(at->second));
  std::ranges::sort(rows, {}, &KeyspaceRow::serial);
  return rows;
}

Delta Atlas::since(Version version) const {
  const bool whole = version <= charter_version || version < head_.forgotten;
  Delta delta{.from = whole ? 0 : version, .head = head_};
  for (const auto& [id, row] : nodes_) {
    if (row.version > delta.from) delta.nodes.push_back(row);
  }
  for (const KeyspaceRow* row : changed_since(delta.from)) delta.keyspaces.push_back(*row);
  return delta;
}

bool Atlas::follows(const Delta& delta) const {
  return delta.from <= version() && version() < delta.head.version &&
         (version() == 0 || delta.head.pool == head_.pool);
}

std::vector<Serial> Atlas::dropped_by(const Delta& delta) const {
  std::vector<Serial> dropped;
  if (delta.from != 0) {
    for (const Dropped& each : delta.head.dropped) {
      if (keyspaces_.contains(each.serial)) dropped.push_back(each.serial);
    }
    return dropped;
  }
  std::set<Serial> kept;
  for (const auto& row : delta.keyspaces) kept.insert(row.serial);
  for (const auto& [serial, row] : keyspaces_) {
    if (!kept.contains(serial)) dropped.push_back(serial);
  }
  return dropped;
}

void Atlas::take(Delta delta) {
  for (const Serial serial : dropped_by(delta)) {
    const KeyspaceRow row = std::move(keyspaces_.extract(serial).mapped());
    named_.erase(row.spec.name);
    by_version_.erase({row.version, serial});
  }
  head_ = std::move(delta.head);
  for (auto& row : delta.nodes) put(std::move(row));
  for (auto& row : delta.keyspaces) put(std::move(row));
}

void Atlas::put(NodeRow row) {
  const NodeId id = row.id;
  numbered_[row.number] = id;
  nodes_[id] = std::move(row);
}

void Atlas::put(KeyspaceRow row) {
  const Serial serial = row.serial;
  named_[row.spec.name] = serial;
  KeyspaceRow& kept = keyspaces_[serial];
  by_version_.erase({kept.version, serial});
  by_version_.emplace(row.version, serial);
  kept = std::move(row);
}

void Atlas::store(const Delta& delta, const Put& put) const {
  for (const Serial serial : dropped_by(delta)) put("k" + std::to_string(serial), {});
  put("h", codec::encode(delta.head));
  for (const auto& row : delta.nodes) put("n" + to_string(row.id), codec::encode(row));
  for (const auto& row : delta.keyspaces) {
    put("k" + std::to_string(row.serial), codec::encode(row));
    if (row.serial == directory_serial && !row.spec.settings.empty()) put(policy_record, Bytes::literal("1"));
  }
}

bool Atlas::load(std::string_view key, const Bytes& value) {
  const auto put_decoded = [this](auto row) {
    if (!row) return false;
    put(*std::move(row));
    return true;
  };
  if (key == policy_record) return true;
  if (key.starts_with('n')) return put_decoded(codec::decode<NodeRow>(value));
  if (key.starts_with('k')) return put_decoded(codec::decode<KeyspaceRow>(value));
  auto head = codec::decode<Head>(value);
  if (key != "h" || !head) return false;
  head_ = *std::move(head);
  return true;
}

}  // namespace quorate::cluster
