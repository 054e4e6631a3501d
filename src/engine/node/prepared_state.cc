#include "node/prepared_state.h"

#include "core/codec.h"
#include "replica/state.h"
#include "storage/transaction.h"

namespace quorate::node {

std::expected<std::vector<Write>, std::string> begin_log_after_state(const KeyspaceConfig& config,
                                                                     storage::Engine& state, Recovered& log) {
  const Membership& founders = config.settings.initial;
  const bool founds_alone = config.seat && founders.members.size() == 1;
  if (!founds_alone || log.snapshot || !log.log.empty() || !log.records.empty()) return {};
  // A replica that has run has further rows of its own, and records in its log.
  replica::AppliedPoint point = replica::State::read_applied(state);
  if (point.index.none() || point.rows != 1) return {};

  point.membership = founders;
  storage::Transaction txn(state);
  replica::State::write_applied(txn, point);
  if (const auto flushed = state.flush(); !flushed) return std::unexpected(flushed.error().what);

  const auto model = config.model();
  model->open(state);
  const Descriptor protocol = config.descriptor();
  std::vector<Write> writes = protocol.begin_with({point.index, point.epoch, founders, model->digest()});
  const replica::GenerationRecord generation{{0, std::string(protocol.name), {}}, {}};
  writes.emplace_back(PutRecord{replica::generation_key, codec::encode(generation)});
  for (const Write& write : writes) {
    if (const auto* record = std::get_if<PutRecord>(&write)) log.records[record->key] = record->value;
    if (const auto* taken = std::get_if<SnapshotTaken>(&write)) log.snapshot = taken->meta;
  }
  return writes;
}

}  // namespace quorate::node
