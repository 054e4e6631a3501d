#include "etcd/model/audit.h"

#include <algorithm>
#include <string>
#include <utility>

#include <fmt/format.h>

#include "core/codec.h"
#include "etcd/model/past.h"
#include "etcd/model/store.h"
#include "etcd/model/wire.h"

namespace quorate::models::etcd {

namespace {

constexpr std::size_t smallest_event = 16;

bool follows(Position next, Position before) {
  return next.revision == before.revision ? next.sub == before.sub + 1
                                          : next.revision == before.revision + 1 && next.sub == 0;
}

// Whether decode_event() may trust the row.
bool is_event(std::string_view row) {
  if (row.size() < smallest_event) return false;
  row.remove_prefix(8);
  row.remove_suffix(sizeof(std::uint32_t));
  wire::take_varint(row);
  wire::take_varint(row);
  if (row.empty()) return false;
  row.remove_prefix(1);
  return wire::take_varint(row) <= row.size();
}

class RowAudit final : public storage::Inspection {
 public:
  void row(storage::Table table, std::string_view key, std::string_view value) override {
    if (table == table::current) return record(key, value);
    if (table == table::history) return event(key, value);
    if (table == table::versions) return landmarks_.remove(key);
    if (table == table::leases) return element(kind::lease, key, value);
    if (table == table::attached) return attached_.remove(key);
    if (table != table::meta) return;
    if (key == state_row) kept_ = codec::decode<State>(Bytes::copy(value)).value_or(State{});
    if (key.starts_with(node_prefix)) element(kind::node, key, value);
    if (key.starts_with(alarm_prefix)) element(kind::alarm, key, {});
    if (key.starts_with(signed_prefix)) element(kind::signers, key, value);
    if (key.starts_with(extension_prefix)) element(kind::extension, key, value);
    if (key == users_row || key.starts_with(user_prefix) || key.starts_with(role_prefix))
      element(kind::users, key, value);
  }

  [[nodiscard]] std::optional<std::string> verdict() override {
    if (found_.keys != kept_.keys) return fmt::format("it holds {} of {} keys", found_.keys, kept_.keys);
    if (found_.bytes != kept_.bytes)
      return fmt::format("it holds {} of {} bytes of history", found_.bytes, kept_.bytes);
    const bool same_end = found_.bytes == 0 || found_.chain == kept_.chain;
    const bool whole = shaped_ && torn_behind_ < kept_.compacted;
    if (!whole || !same_end || found_.live != kept_.live) return "its rows are not as they were written";
    if (landmarks_ != SetHash()) return "its index of versions is not that of its history";
    if (attached_ != SetHash()) return "the keys of its leases are not those that have one";
    return std::nullopt;
  }

  [[nodiscard]] const State& found() const { return found_; }

 private:
  void record(std::string_view key, std::string_view row) {
    if (row.size() < sizeof(std::uint32_t)) return void(shaped_ = false);
    const std::string_view tail = tail_of(row);
    element_.clear();
    append_payload(element_, false, key, tail);
    found_.live.add(element_);
    ++found_.keys;
    if (const auto lease = decode_tail(tail).lease; lease != 0) attached_.add(attached_key(lease, key));
  }

  // Compaction leaves gaps: there, the hash is taken as it stands. One may be at the end of a revision, where
  // nothing shows how many changes there were.
  void event(std::string_view key, std::string_view row) {
    if (!is_event(row) || key.size() != event_overhead) return void(shaped_ = false);
    const Position at = history_position(key);
    const EventView event = decode_event(row);
    if (follows(at, before_) && extend(found_.chain, event.payload) != event.chain) {
      if (at.revision == before_.revision) shaped_ = false;
      torn_behind_ = before_.revision;
    }
    found_.bytes += static_cast<std::int64_t>(event_overhead + row.size());
    found_.chain = event.chain;
    before_ = at;
    if (!is_landmark(event.deleted, decode_tail(event.tail).version)) return;
    element_.clear();
    append_version_key(element_, event.key, at);
    landmarks_.add(element_);
  }

  void element(char kind, std::string_view key, std::string_view value) {
    found_.live.add(std::string(1, kind).append(key).append(value));
  }

  State kept_;
  State found_;
  SetHash landmarks_;  // those of history, without those that are there
  SetHash attached_;   // those of the live records, the same
  Position before_;
  std::int64_t torn_behind_ = -1;  // the latest revision from which the hash does not lead to the next
  std::string element_;
  bool shaped_ = true;
};

}  // namespace

std::unique_ptr<storage::Inspection> begin_inspection() { return std::make_unique<RowAudit>(); }

namespace {

void clear(storage::Engine& engine, storage::Table table) {
  const auto state = engine.snapshot();
  const auto row = state->cursor(table);
  for (row->seek({}); row->valid(); row->next()) engine.erase(table, row->key());
}

// The event that made a live record, without its hash.
void write_event(storage::Engine& engine, std::string_view key, std::string_view row, const Record& record) {
  const Position at{record.mod, sub_of(row)};
  std::string event(8, '\0');
  append_superseded(event, {});
  append_payload(event, false, key, tail_of(row));
  append_u32(event, at.sub);
  engine.put(table::history, history_key(at), Bytes::adopt(std::move(event)));
  if (record.lease != 0) engine.put(table::attached, attached_key(record.lease, key), Bytes());
  if (is_landmark(false, record.version))
    engine.put(table::versions, version_key(version_prefix(key), at), Bytes());
}

void chain_history(storage::Engine& engine, State& state) {
  const auto events = engine.snapshot();
  const auto row = events->cursor(table::history);
  for (row->seek({}); row->valid(); row->next()) {
    std::string event(row->value());
    state.chain = extend(state.chain, decode_event(event).payload);
    write_u64(event.data(), state.chain);
    engine.put(table::history, row->key(), Bytes::adopt(std::move(event)));
  }
}

}  // namespace

void salvage(storage::Engine& engine) {
  State state = load_state(engine);
  state.chain = 0;
  for (const auto derived : {table::history, table::versions, table::attached}) clear(engine, derived);
  const auto left = engine.snapshot();
  const auto row = left->cursor(table::current);
  for (row->seek({}); row->valid(); row->next()) {
    const Record record = decode_tail(tail_of(row->value()));
    if (record.mod == 0) {
      engine.erase(table::current, row->key());
      continue;
    }
    state.revision = std::max(state.revision, record.mod);
    write_event(engine, row->key(), row->value(), record);
  }
  chain_history(engine, state);
  RowAudit counted;
  (void)storage::inspect(*engine.snapshot(), counted);
  state.keys = counted.found().keys;
  state.bytes = counted.found().bytes;
  state.live = counted.found().live;
  state.compacted = state.revision;
  state.sweep_to = state.sweep_revision = 0;
  state.sweep_sub = 0;
  storage::Transaction txn(engine);
  save_state(state, txn);
}

}  // namespace quorate::models::etcd
