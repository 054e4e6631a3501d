#include "node/config.h"

#include <algorithm>
#include <charconv>
#include <iterator>

#include "core/id_text.h"
#include "replica/lineage.h"

namespace quorate::node {

KeyspaceId keyspace_id(const std::string& name) {
  std::uint64_t hash = 0xcbf29ce484222325;  // FNV-1a, 64 bits
  for (const char c : name) hash = (hash ^ static_cast<unsigned char>(c)) * 0x100000001b3;
  return KeyspaceId(hash == 0 ? 1 : hash);
}

std::string state_of_seat(NodeId seat) { return "@" + to_hex(seat); }

NodeId seat_of_state(const std::string& state) {
  NodeId seat;
  if (state.starts_with('@')) std::from_chars(state.data() + 1, state.data() + state.size(), seat.value, 16);
  return seat;
}

std::expected<void, std::string> Config::recall_from(const std::map<RecordKey, Bytes>& records) {
  if (!recall.from || records.empty()) return {};
  auto placed = recall.from(records);
  if (!placed) return std::unexpected(placed.error());
  spent = std::move(placed->spent);
  std::erase_if(keyspaces, [this](const KeyspaceConfig& each) { return each.seat || spent(each.group()); });
  std::ranges::move(placed->seats, std::back_inserter(keyspaces));
  return {};
}

std::vector<KeyspaceConfig> Config::stateful() const {
  std::vector<KeyspaceConfig> all = alone;
  for (const KeyspaceConfig& keyspace : keyspaces) {
    if (keyspace.stateful) all.push_back(keyspace.companion());
  }
  return all;
}

KeyspaceId companion_of(KeyspaceId group) { return KeyspaceId(group.value ^ (std::uint64_t{1} << 63U)); }

KeyspaceConfig KeyspaceConfig::companion() const {
  KeyspaceConfig its = *this;
  its.accompanies = true;
  return its;
}

KeyspaceId KeyspaceConfig::group() const {
  const KeyspaceId own = seat ? KeyspaceId(seat.value) : id.none() ? keyspace_id(name) : id;
  return accompanies ? companion_of(own) : own;
}

std::string KeyspaceConfig::state() const {
  return (seat ? state_of_seat(seat) : name) + std::string(accompanies ? companion_suffix : "");
}

Descriptor KeyspaceConfig::descriptor() const {
  if (runs) return *runs;
  return {.name = protocol_name, .make = protocol, .rejoin = rejoin};
}

std::vector<Descriptor> KeyspaceConfig::protocols() const {
  std::vector<Descriptor> all{descriptor()};
  for (const Descriptor& other : may_run) {
    if (other.name != all.front().name) all.push_back(other);
  }
  return all;
}

void KeyspaceConfig::go_on_with(const std::map<RecordKey, Bytes>& records) {
  if (!at_first) return;
  const auto all = protocols();
  const auto recorded = replica::recorded_generation(records, all, {});  // an error where there is none
  if (!recorded) return;
  const auto its = std::ranges::find(all, recorded->protocol, &Descriptor::name);
  if (its != all.end()) runs = *its;
}

}  // namespace quorate::node
