// A node's log or state that is found damaged at its start.
#include "replica/bft/repair.h"

#include <algorithm>

#include "node/recovery.h"
#include "replica/far/witness_mark.h"
#include "replica/replica.h"

namespace quorate::node {

namespace {

using Records = std::map<RecordKey, Bytes>;

// Whether entries are applied to the state of this keyspace. A state that is not there is not made.
std::expected<bool, std::string> holds_state(Store& store, const KeyspaceConfig& keyspace) {
  const auto held = store.states_held();
  if (!held) return std::unexpected(held.error());
  if (std::ranges::count(*held, keyspace.state()) == 0) return false;
  const auto home = store.home(keyspace);
  const auto live = home->open_live();
  if (!live) return std::unexpected(live.error().what);
  return !replica::State::read_applied(**live).index.none();
}

std::expected<std::vector<Write>, std::string> of_keyspace(
    const KeyspaceConfig& keyspace, std::expected<std::vector<Write>, std::string> writes) {
  if (!writes) return std::unexpected("keyspace '" + keyspace.name + "': " + writes.error());
  return writes;
}

// What one group begins the new log with.
std::expected<std::vector<Write>, std::string> beginning(const Config& config, Store& store, KeyspaceId id,
                                                         const Records& records, const Lost& lost) {
  const auto is_it = [id](const GroupConfig& group) { return keyspace_id(group.name) == id; };
  const bool stateful = records.contains(Stateful::protocol_key);
  if (config.initial.members.size() == 1 && std::ranges::count(config.alone, id, &KeyspaceConfig::group) != 0)
    return std::unexpected("there are none");
  if (stateful || std::ranges::any_of(config.groups, is_it)) {
    std::vector<Write> writes;
    writes.reserve(records.size());
    for (const auto& [key, value] : records) writes.emplace_back(PutRecord{key, value});
    if (stateful) writes.emplace_back(PutRecord{Stateful::forgot_key, Bytes::literal("1")});
    return writes;
  }
  const auto keyspace = std::ranges::find(config.keyspaces, id, &KeyspaceConfig::group);
  if (keyspace == config.keyspaces.end())
    return std::unexpected("it also holds a keyspace that is not configured, of id " + to_string(id));
  std::vector<Write> closed{PutRecord{closed_key, Bytes::literal("1")}};
  if (records.contains(closed_key)) return closed;
  const NodeId self = keyspace->seat ? keyspace->seat : config.self;
  const auto gone = lost.find(id);
  const auto protocols = keyspace->protocols();
  const auto configured = protocols.front().name;
  if (auto charter = replica::charter_in(records, protocols))
    return of_keyspace(*keyspace, replica::begin_forgetful(*std::move(charter), self, config.initial));
  auto writes =
      gone == lost.end()
          ? replica::Replica::rejoin(*store.home(*keyspace), self, records, protocols, configured)
          : replica::Replica::rejoin_without_state(self, records, gone->second, protocols, configured);
  if (!writes && keyspace->expendable) return closed;
  if (writes && keyspace->replica.far.witness) replica::mark_as_a_witness(*writes);
  return of_keyspace(*keyspace, std::move(writes));
}

std::expected<Store::Beginnings, std::string> beginnings(const Config& config, Store& store,
                                                         std::map<KeyspaceId, Records> kept,
                                                         const Lost& lost) {
  for (const auto& [id, members] : lost) {
    if (!kept.contains(id)) return std::unexpected("its log has no record of one of its keyspaces");
  }
  for (const auto& keyspace : config.keyspaces) {
    if (kept.contains(keyspace.group())) continue;
    const auto state = holds_state(store, keyspace);
    if (!state) return std::unexpected("keyspace '" + keyspace.name + "': " + state.error());
    if (*state) kept[keyspace.group()];  // its protocol has recorded nothing, and may go on with that
  }
  Store::Beginnings all;
  for (const auto& [id, records] : kept) {
    if (config.spent && (config.spent(id) || config.spent(companion_of(id)))) continue;
    auto writes = beginning(config, store, id, records, lost);
    if (!writes) return std::unexpected(writes.error());
    if (!writes->empty()) all[id] = std::move(*writes);
  }
  return all;
}

// A node needs no record of its log if its states show that it has Byzantine keyspaces, and nothing else. A
// pool has none of these.
std::optional<Store::Beginnings> beginnings_without_records(const Config& config, Store& store) {
  const auto held = store.states_held();
  // The server's group "/space" only watches the disk, and never writes a record.
  const auto has_no_records = [&](const GroupConfig& group) {
    return group.name == config.recall.group || group.name == "/space";
  };
  if (!held || held->empty() || held->size() != config.keyspaces.size() ||
      !std::ranges::all_of(config.groups, has_no_records))
    return std::nullopt;
  Store::Beginnings all;
  for (const auto& keyspace : config.keyspaces) {
    if (std::ranges::count(*held, keyspace.state()) == 0) return std::nullopt;
    const auto home = store.home(keyspace);
    const auto live = replica::Replica::recover_state(*home, {});
    auto charter = live ? replica::charter_in(**live, keyspace.protocols()) : std::nullopt;
    if (!charter) return std::nullopt;
    auto writes = replica::begin_forgetful(*std::move(charter), config.self, config.initial);
    if (!writes) return std::nullopt;
    all[keyspace.group()] = *std::move(writes);
  }
  return all;
}

}  // namespace

// Other members bring what the log and the lost states held. Until then each protocol abstains from what
// could harm them. The power may go at any moment: as long as the new log is not in place, the next start
// finds the old one, and the same states lost.
std::expected<void, std::string> repair(Config& config, Store& store, Tap& tap, const std::string& damage,
                                        const Lost& lost) {
  const auto refuse = [&damage](const std::string& why) {
    return std::unexpected(damage + ". It can not be repaired from the other members: " + why +
                           ". Restore the file, or remove this member, empty its data directory and let it "
                           "join as a new one");
  };
  if (!config.repair) return refuse("the configuration says repair = \"refuse\"");
  auto saved = store.salvage_log();
  std::optional<Store::Beginnings> forgetful;
  if (!saved && saved.error().kind == storage::WalError::Kind::corrupt && lost.empty())
    forgetful = beginnings_without_records(config, store);
  if (forgetful) saved = store.abandon_log();
  if (!saved) return refuse(saved.error().what);
  if (const auto pool = saved->records.find(keyspace_id(config.recall.group)); pool != saved->records.end()) {
    if (auto recalled = config.recall_from(pool->second); !recalled) return refuse(recalled.error());
  }
  const auto writes = forgetful ? *std::move(forgetful) : beginnings(config, store, saved->records, lost);
  if (!writes) return refuse(writes.error());
  for (const auto& keyspace : config.keyspaces) {
    if (!lost.contains(keyspace.group())) continue;
    if (auto aside = store.home(keyspace)->set_aside_live(); !aside)
      return std::unexpected(damage + ". It could not be set aside: " + aside.error().what);
  }
  if (auto begun = store.begin_log_anew(*saved, *writes); !begun)
    return std::unexpected(damage + ". A new log could not be begun: " + begun.error().what);
  tap.say(Tap::Level::error,
          damage + ". REPAIR: a new log is begun. The other members restore the contents of " +
              (lost.empty() ? "the damaged one" : "the lost state and the log behind it") +
              ". The damaged files are kept under the name 'damaged'; delete them after the repair");
  return {};
}

}  // namespace quorate::node
