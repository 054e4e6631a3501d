#include "etcd/model/exchange/store_reader.h"

#include <algorithm>
#include <chrono>

#include <fmt/format.h>

#include "core/codec.h"
#include "etcd/model/alarms.h"
#include "etcd/model/exchange/layout.h"
#include "etcd/model/leases.h"
#include "etcd/model/users.h"
#include "etcd/model/wire.h"
#include "storage/crc32c.h"

namespace quorate::models::etcd::exchange {

namespace {

using Done = storage::bolt::Reader::Done;

constexpr std::uint64_t pairs_per_look = 4096;  // at whether the disk takes what is written

std::unexpected<std::string> wrong(std::string_view bucket, const char* why) {
  return std::unexpected(fmt::format("in its bucket '{}' is {}", bucket, why));
}

class Taking {
 public:
  explicit Taking(storage::Engine& engine) : engine_(engine), txn_(engine) {}

  Done pair(std::string_view name, std::string_view key, std::string_view value) {
    if (++taken_.pairs % pairs_per_look == 0) {
      if (const auto failure = engine_.failure()) return std::unexpected(failure->what);
    }
    if (name == bucket::key) return event(key, value);
    if (name == bucket::lease) return lease(value);
    if (name == bucket::alarm) return alarm(key);
    if (name == bucket::users) return user(user_prefix, key, value);
    if (name == bucket::roles) return user(role_prefix, key, value);
    if (name == bucket::auth) return setting(key, value);
    if (name == bucket::meta) return meta(key, value);
    return {};
  }

  Taken finish() {
    if (setting_ != UsersSetting() || has_users_) add(kind::users, users_row, codec::encode(setting_).str());
    // All events may be gone with a compaction, and where one was cut off, more is there than should be.
    state_.revision = std::max({state_.revision, compacted_, compacting_});
    state_.compacted = compacted_;
    if (compacting_ > compacted_) begin_compaction(state_, compacting_);
    save_state(state_, txn_);
    taken_.revision = state_.revision;
    return taken_;
  }

 private:
  Done event(std::string_view key, std::string_view value) {
    const auto revision = revision_of(key);
    if (!revision || revision->at <= newest_) return wrong(bucket::key, "a revision out of order");
    newest_ = revision->at;
    if (value.empty()) {  // of a revision that a restore made up
      state_.revision = newest_.revision;
      return {};
    }
    std::string_view name;
    wire::Fields fields(value);
    while (fields.next()) {
      if (fields.is(1, wire::Type::bytes)) name = fields.bytes();
    }
    if (!fields.ok() || name.empty()) return wrong(bucket::key, "a record that is none");
    Record record{.mod = newest_.revision};
    if (!revision->deleted) record = decode_tail(value);
    if (record.mod != newest_.revision) return wrong(bucket::key, "a record of another revision");
    writer_.adopt(newest_, revision->deleted, name, record);
    return {};
  }

  // What is left of its time counts from now on; the whole of it where that is not told.
  Done lease(std::string_view value) {
    std::int64_t id = 0;
    std::int64_t ttl = 0;
    std::int64_t left = 0;
    wire::Fields fields(value);
    while (fields.next()) {
      if (fields.is(1, wire::Type::varint)) id = fields.integer();
      if (fields.is(2, wire::Type::varint)) ttl = fields.integer();
      if (fields.is(3, wire::Type::varint)) left = fields.integer();
    }
    if (!fields.ok() || id == 0) return wrong(bucket::lease, "a lease that is none");
    LeaseRecord record{.ttl = std::clamp(ttl, min_lease_ttl, max_lease_ttl)};
    if (left > 0 && left < record.ttl) {
      record.expiry = std::chrono::seconds(left);
    } else {
      record.begins_with = state_.ticks + 2;
    }
    const std::string encoded = codec::encode(record).str();
    state_.live.add(kind::lease + lease_key(id) + encoded);
    txn_.put(table::leases, lease_key(id), encoded);
    return {};
  }

  Done alarm(std::string_view key) {
    etcdserverpb::AlarmMember raised;
    if (!raised.ParseFromArray(key.data(), static_cast<int>(key.size())))
      return wrong(bucket::alarm, "an alarm that is none");
    etcdserverpb::AlarmRequest request;
    request.set_action(etcdserverpb::AlarmRequest::ACTIVATE);
    request.set_memberid(raised.memberid());
    request.set_alarm(raised.alarm());
    std::string ignored;
    alarms_.execute(request, state_, txn_, ignored);
    return {};
  }

  Done user(std::string_view prefix, std::string_view name, std::string_view value) {
    has_users_ = true;
    add(kind::users, std::string(prefix).append(name), std::string(value));
    return {};
  }

  Done setting(std::string_view key, std::string_view value) {
    if (key == auth_enabled) setting_.enabled = value == "\1";
    if (key != auth_revision) return {};
    if (value.size() != 8) return wrong(bucket::auth, "a revision that is none");
    setting_.revision = std::max<std::uint64_t>(read_u64(value), 1);
    return {};
  }

  Done meta(std::string_view key, std::string_view value) {
    if (key == consistent_index) {
      if (value.size() != 8 || read_u64(value) > INT64_MAX)
        return wrong(bucket::meta, "an index that is none");
      taken_.applied = Index(read_u64(value));
    }
    if (key != compaction_begun && key != compaction_done) return {};
    const auto revision = revision_of(value);
    if (!revision) return wrong(bucket::meta, "a compaction that is none");
    (key == compaction_done ? compacted_ : compacting_) = revision->at.revision;
    return {};
  }

  void add(char kind, std::string_view row, std::string value) {
    state_.live.add(std::string(1, kind).append(row).append(value));
    txn_.put(table::meta, row, std::move(value));
  }

  storage::Engine& engine_;
  storage::Transaction txn_;
  State state_;
  Scratch scratch_;
  Writer writer_{state_, txn_, nullptr, scratch_};
  Alarms alarms_;
  UsersSetting setting_;
  bool has_users_ = false;
  Position newest_;
  std::int64_t compacted_ = 0;
  std::int64_t compacting_ = 0;
  Taken taken_;
};

}  // namespace

std::expected<Index, std::string> applied_of(storage::bolt::Reader& store) {
  Index applied;
  const auto pair = [&applied](std::string_view, std::string_view key, std::string_view value) -> Done {
    if (key == consistent_index && value.size() == 8) applied = Index(read_u64(value));
    return {};
  };
  const auto wanted = [](std::string_view name) { return name == bucket::meta; };
  if (const auto read = store.read(pair, wanted); !read) return std::unexpected(read.error());
  return applied;
}

std::expected<Taken, std::string> take_store(storage::bolt::Reader& store, storage::Engine& engine) {
  Taking taking(engine);
  const auto read = store.read([&](std::string_view bucket, std::string_view key, std::string_view value) {
    return taking.pair(bucket, key, value);
  });
  if (!read) return std::unexpected(read.error());
  return taking.finish();
}

void pass_revisions(storage::Engine& engine, std::int64_t count) {
  State state = load_state(engine);
  state.revision += count;
  begin_compaction(state, state.revision);
  storage::Transaction txn(engine);
  save_state(state, txn);
}

std::expected<StoreStatus, std::string> store_status(storage::bolt::Reader& store) {
  StoreStatus status;
  const auto hash = [&status](std::string_view text) {
    status.hash = storage::crc32c(text, status.hash);
    return true;
  };
  const auto pair = [&](std::string_view name, std::string_view key, std::string_view value) -> Done {
    hash(key);
    hash(value);
    ++status.pairs;
    if (name == bucket::meta && key == storage_version) status.version = value;
    if (name != bucket::key) return {};
    const auto revision = revision_of(key);
    if (!revision) return wrong(bucket::key, "a revision that is none");
    status.revision = revision->at.revision;
    return {};
  };
  if (const auto read = store.read(pair, hash); !read) return std::unexpected(read.error());
  status.bytes = store.head().pages * store.head().page_bytes;
  return status;
}

}  // namespace quorate::models::etcd::exchange
