#include "replica/bft/repair.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "quorum/quorum.h"
#include "replica/lineage.h"
#include "replica/state.h"

namespace quorate::replica {
namespace {

bool bears_liars(const Generation& generation, std::span<const Descriptor> protocols) {
  const auto runs = std::ranges::find(protocols, generation.protocol, &Descriptor::name);
  return runs != protocols.end() && runs->make_byzantine != nullptr;
}

}  // namespace

std::optional<Charter> charter_in(const std::map<RecordKey, Bytes>& records,
                                  std::span<const Descriptor> protocols) {
  auto generation = recorded_generation(records, protocols, protocols.front().name);
  if (!generation || !bears_liars(*generation, protocols)) return std::nullopt;
  Charter charter{*std::move(generation), {}};
  if (const auto record = records.find(generation_key); record != records.end())
    charter.members = codec::decode<GenerationRecord>(record->second).value().begins.membership;
  return charter;
}

// The state does not name its first protocol. Only a Byzantine one gives it a council.
std::optional<Charter> charter_in(const storage::Reader& state, std::span<const Descriptor> protocols) {
  Charter charter{State::read_generation(state), State::read_applied(state).membership};
  if (charter.generation.number == 0) {
    if (std::string row; !state.get(storage::Table::system, council_key, row)) return std::nullopt;
    charter = {{0, std::string(protocols.front().name), {}}, {}};
  }
  return bears_liars(charter.generation, protocols) ? std::optional(std::move(charter)) : std::nullopt;
}

std::expected<std::vector<Write>, std::string> begin_forgetful(Charter charter, NodeId self,
                                                               const Membership& first) {
  const Membership& members = charter.members.members.empty() ? first : charter.members;
  if (members.votes(self) && quorum::byzantine_faults(members.voters().size()) == 0)
    return std::unexpected("with fewer than four voters, the others can do nothing without this node");
  GenerationRecord record{std::move(charter.generation), {}};
  if (!record.generation.past.empty()) record.begins = {record.generation.past.back().end, {}, members, {}};
  record.generation.protocol += forgetful_mark;
  // A log with no other record than the first would be taken for that of a node that never took part.
  return std::vector<Write>{PutRecord{generation_key, codec::encode(record)},
                            PutRecord{"host/repaired", Bytes::literal("1")}};
}

}  // namespace quorate::replica
