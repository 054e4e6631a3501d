#include "node/stateful.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "node/logged_rows.h"
#include "node/node.h"
#include "replica/generation.h"

namespace quorate::node {
namespace {

Index cut_of(const Recovered& log) { return log.snapshot ? log.snapshot->index : Index(); }
Index end_of(const Recovered& log) {
  return std::max(cut_of(log), log.log.empty() ? Index() : log.log.back().index);
}

}  // namespace

std::expected<Opened, std::string> Stateful::open(const KeyspaceConfig& config, Store& store, Recovered log,
                                                  bool repair) {
  const std::string it = "keyspace '" + config.name + "': ";
  auto home = store.home(config);
  auto state = home->open_live();
  if (!state && state.error().kind != storage::IoErrorKind::corrupt)
    return std::unexpected(it + state.error().what);
  if (state && written_in(**state) >= cut_of(log))
    return Opened{config, std::move(home), std::move(*state), std::move(log)};
  const std::string damage = it + (state ? "its state directory was lost or replaced" : state.error().what);
  if (!repair) {
    return std::unexpected(damage +
                           ". No other member may repair it. Restore the files, or remove this member, empty "
                           "its data directory and let it join as a new one");
  }
  if (state) state->reset();
  if (auto aside = home->set_aside_live(); !aside)
    return std::unexpected(damage + ". It could not be set aside: " + aside.error().what);
  state = home->open_live();
  if (!state) return std::unexpected(it + state.error().what);
  (*state)->put(storage::Table::system, forgot_key, Bytes::literal("1"));
  (*state)->put(storage::Table::system, written_key, codec::encode(end_of(log)));
  if (auto flushed = (*state)->flush(); !flushed) return std::unexpected(it + flushed.error().what);
  return Opened{config, std::move(home), std::move(*state), std::move(log)};
}

Stateful::Stateful(Node& node, Opened opened)
    : node_(&node), opened_(std::move(opened)), id_(opened_.config.group()) {
  replay();
  std::string ignored;
  forgot_ = records().contains(forgot_key) || state().get(storage::Table::system, forgot_key, ignored);
  if (records().contains(protocol_key)) return;
  const std::string protocol(config().descriptor().name);
  record(protocol_key, Bytes::copy(protocol));
  // Release 0.2 refuses the data when it reads this.
  record(replica::generation_key, codec::encode(replica::GenerationRecord{{0, protocol, {}}, {}}));
}

void Stateful::replay() {
  storage::Engine& engine = *opened_.state;
  const Index written = written_in(engine);
  cut_ = cut_of(opened_.log);
  last_ = end_of(opened_.log);
  for (const Entry& entry : std::exchange(opened_.log.log, {})) {
    if (entry.index <= written) continue;
    const auto rows = changes_of(entry);
    if (!rows) return fail("keyspace '" + config().name + "': an entry of its log can not be read");
    engine.write(*rows);
    unflushed_bytes_ += entry.payload.size();
  }
  if (written <= last_) return;
  cut_ = last_ = written;
  persist(SnapshotTaken{{written, {}, {}, {}}});
}

Ticket Stateful::persist(Write write) {
  std::vector<Write> writes;
  writes.push_back(std::move(write));
  node_->persist(id_, ++ticket_, std::move(writes));
  return ticket_;
}

Ticket Stateful::write(storage::Batch batch) {
  std::vector<LoggedRow> rows;
  rows.reserve(batch.changes().size());
  for (const auto& change : batch.changes())  // not copied: they are encoded at once
    rows.push_back({change.table, change.erase, Bytes::literal(change.key), Bytes::literal(change.value)});
  Entry entry{{}, ++last_, EntryKind::payload, codec::encode(rows)};
  unflushed_bytes_ += entry.payload.size();
  batch.put(storage::Table::system, written_key, codec::encode(last_).str());
  opened_.state->write(batch);
  const Ticket ticket = persist(AppendEntries{{std::move(entry)}});
  const replica::Config& limits = config().replica;
  if (unflushed_bytes_ >= limits.flush_after_bytes || last_ - cut_ >= limits.flush_after_entries)
    checkpoint();
  return ticket;
}

Ticket Stateful::record(const RecordKey& key, Bytes value) {
  if (value.empty()) {
    opened_.log.records.erase(key);
  } else {
    opened_.log.records[key] = value;
  }
  return persist(PutRecord{key, std::move(value)});
}

void Stateful::fail(const std::string& reason) {
  if (!std::exchange(failed_, true)) node_->fail(*this, reason);
}

Ticket Stateful::mended() {
  forgot_ = false;
  storage::Batch batch;
  batch.erase(storage::Table::system, forgot_key);
  write(std::move(batch));
  return record(forgot_key, {});
}

// A full disk is waited for: until the state is flushed the log is not cut, and that is all that is lost.
void Stateful::checkpoint() {
  if (failed_ || flushing_ || last_ == cut_ || node_->free_bytes() < state().bytes_unflushed()) return;
  flushing_ = true;
  unflushed_bytes_ = 0;
  auto ended = [this, upto = last_, alive = std::weak_ptr(alive_)](const storage::IoResult<void>& flushed) {
    if (alive.expired()) return;
    flushing_ = false;
    if (flushed) {
      cut_ = upto;
      persist(SnapshotTaken{{upto, {}, {}, {}}});
    } else if (flushed.error().kind != storage::IoErrorKind::full) {
      fail("the state of keyspace '" + config().name + "' could not be written: " + flushed.error().what);
    }
  };
  node_->io().flush(id_, last_, *opened_.state, std::move(ended));
}

// Each seat is a group of its own, so no frame reaches a later seat at the same node.
void Stateful::send(NodeId member, Bytes frame) {
  const NodeId to = node_->node_of(member);
  if (to.none()) return;
  if (members() == nullptr) return node_->send(to, id_, std::move(frame));
  const KeyspaceId log = to == member ? keyspace_id(config().name) : KeyspaceId(member.value);
  node_->send(to, companion_of(log), std::move(frame));
}

}  // namespace quorate::node
