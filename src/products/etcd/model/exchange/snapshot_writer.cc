#include "etcd/model/exchange/snapshot_writer.h"

#include <algorithm>
#include <utility>

#include <boost/json.hpp>
#include <fmt/format.h>

#include "core/codec.h"
#include "etcd/model/alarms.h"
#include "etcd/model/exchange/layout.h"
#include "etcd/model/leases.h"
#include "etcd/model/nodes.h"
#include "etcd/model/users.h"
#include "etcd/model/wire.h"

namespace quorate::models::etcd::exchange {

namespace json = boost::json;

// Rows of some tables, a part at a time.
class SnapshotWriter::Walk {
 public:
  Walk(const storage::Reader& state, std::vector<storage::Table> tables)
      : state_(state), tables_(std::move(tables)) {}

  template <class Row>
  bool go_on(std::size_t bytes, Row row) {
    for (std::size_t seen = 0; seen < bytes;) {
      if (!cursor_ && next_ == tables_.size()) return true;
      if (!cursor_) {
        cursor_ = state_.cursor(tables_[next_]);
        cursor_->seek({});
      }
      if (!cursor_->valid()) {
        cursor_.reset();
        ++next_;
        continue;
      }
      row(tables_[next_], cursor_->key(), cursor_->value());
      seen += cursor_->key().size() + cursor_->value().size() + 1;
      cursor_->next();
    }
    return false;
  }

 private:
  const storage::Reader& state_;
  std::vector<storage::Table> tables_;
  std::size_t next_ = 0;
  std::unique_ptr<storage::Cursor> cursor_;
};

// The file's pairs in their order, made from rows of the state in theirs.
class SnapshotWriter::Pairs {
 public:
  Pairs(const Buckets& small, const State& state, storage::bolt::Sink sink, const storage::bolt::Plan* plan)
      : state_(state), next_(small.begin()), end_(small.end()), writer_(std::move(sink), plan) {
    write_up_to(bucket::key);
  }

  void row(storage::Table table, std::string_view key, std::string_view value) {
    if (table == table::leases) lease(key, value);
    if (table != table::history) return;
    const EventView seen = decode_event(value);
    event(history_position(key), seen.deleted, seen.key, seen.tail);
  }
  void event(Position at, bool deleted, std::string_view key, std::string_view tail) {
    pair_.clear();
    wire::append_bytes(pair_, 1, key);
    if (!deleted) pair_.append(tail);
    writer_.put(revision_key(at, deleted), pair_);
    newest_ = at.revision;
  }
  storage::bolt::Plan finish() {
    begin_leases();
    write_up_to({});
    return writer_.finish();
  }

 private:
  void write_up_to(std::string_view name) {
    while (next_ != end_) {
      const auto& [bucket, pairs] = *next_++;
      writer_.bucket(bucket);
      if (bucket == name) return;
      for (const auto& [key, value] : pairs) writer_.put(key, value);
    }
  }

  // A revision that no event has, because a restore made it up, is told as etcd's own tool tells it.
  void begin_leases() {
    if (std::exchange(at_leases_, true)) return;
    if (state_.revision > std::max<std::int64_t>(newest_, 1))
      writer_.put(revision_key({state_.revision, 0}), {});
    write_up_to(bucket::lease);
  }

  void lease(std::string_view key, std::string_view row) {
    begin_leases();
    const auto record = codec::decode<LeaseRecord>(Bytes::copy(row)).value_or(LeaseRecord{});
    pair_.clear();
    wire::append_int(pair_, 1, lease_of(key));
    wire::append_int(pair_, 2, record.ttl);
    const std::int64_t left = Leases::seconds_left(record, state_.log_time);
    if (left != record.ttl) wire::append_int(pair_, 3, std::max<std::int64_t>(left, 1));
    writer_.put(key, pair_);
  }

  const State& state_;
  Buckets::const_iterator next_;
  Buckets::const_iterator end_;
  storage::bolt::Writer writer_;
  std::string pair_;
  std::int64_t newest_ = 0;
  bool at_leases_ = false;
};

SnapshotWriter::SnapshotWriter(std::shared_ptr<const storage::Reader> state, const Origin& origin,
                               std::unique_ptr<storage::Inspection> inspection)
    : state_(std::move(state)), inspection_(std::move(inspection)), told_(load_state(*state_)) {
  for (const auto name : {bucket::alarm, bucket::auth, bucket::roles, bucket::users, bucket::cluster,
                          bucket::key, bucket::lease, bucket::members, bucket::members_removed, bucket::meta})
    small_.try_emplace(std::string(name));
  add_users();
  add_alarms();
  add_members(origin);
  add_meta(origin);
}

SnapshotWriter::~SnapshotWriter() = default;

void SnapshotWriter::add_users() {
  Users users;
  users.load(*state_);
  auto& setting = small_.find(bucket::auth)->second;
  setting[std::string(auth_enabled)] = std::string(1, users.enabled() ? '\1' : '\0');
  setting[std::string(auth_revision)] = number(users.revision());
  for (const auto& name : users.user_names())
    small_.find(bucket::users)->second[name] = users.user(name)->SerializeAsString();
  for (const auto& name : users.role_names())
    small_.find(bucket::roles)->second[name] = users.role(name)->SerializeAsString();
}

void SnapshotWriter::add_alarms() {
  Alarms alarms;
  alarms.load(*state_);
  for (const auto& [type, member] : alarms.all()) {
    etcdserverpb::AlarmMember alarm;
    alarm.set_memberid(member.value);
    alarm.set_alarm(type);
    small_.find(bucket::alarm)->second[alarm.SerializeAsString()];
  }
}

void SnapshotWriter::add_members(const Origin& origin) {
  Nodes nodes;
  nodes.load(*state_);
  for (const Member& member : origin.members) {
    const NodeInfo configured = codec::decode<NodeInfo>(member.context).value_or(NodeInfo{});
    const auto started = nodes.all().find(member.id);
    const NodeInfo known = started == nodes.all().end() ? NodeInfo{} : started->second;
    json::object told{{"id", member.id.value},
                      {"peerURLs", json::value_from(configured.peer_urls.empty() ? known.peer_urls
                                                                                 : configured.peer_urls)}};
    if (member.role == Role::learner) told["isLearner"] = true;
    if (!known.name.empty()) told["name"] = known.name;
    if (!known.client_urls.empty()) told["clientURLs"] = json::value_from(known.client_urls);
    small_.find(bucket::members)->second[fmt::format("{:x}", member.id.value)] = json::serialize(told);
  }
}

// A compaction that is being carried out is one that etcd takes up again, from where the last had ended.
void SnapshotWriter::add_meta(const Origin& origin) {
  auto& meta = small_.find(bucket::meta)->second;
  meta[std::string(consistent_index)] = number(origin.applied.value);
  meta[std::string(term)] = number(origin.epoch.value);
  json::array voters;
  json::array learners;
  for (const Member& member : origin.members)
    (member.role == Role::learner ? learners : voters).emplace_back(member.id.value);
  json::object members{{"voters", std::move(voters)}};
  if (!learners.empty()) members["learners"] = std::move(learners);
  members["auto_leave"] = false;
  meta[std::string(conf_state)] = json::serialize(members);
  if (told_.compacted == 0) return;
  meta[std::string(compaction_begun)] = revision_key({told_.compacted, 0});
  const std::int64_t swept = told_.sweep_to == 0 ? told_.compacted : told_.sweep_revision - 1;
  if (swept > 0) meta[std::string(compaction_done)] = revision_key({swept, 0});
}

void SnapshotWriter::begin_measuring() {
  if (walk_) return;
  std::vector<storage::Table> all;
  for (std::size_t i = 0; i < storage::table_count; ++i) all.push_back(static_cast<storage::Table>(i));
  walk_ = std::make_unique<Walk>(*state_, std::move(all));
  pairs_ = std::make_unique<Pairs>(small_, told_, [](std::string_view) {}, nullptr);
}

void SnapshotWriter::measure_event(Position at, bool deleted, std::string_view key, std::string_view tail) {
  begin_measuring();
  pairs_->event(at, deleted, key, tail);
}

bool SnapshotWriter::measure(std::size_t bytes) {
  begin_measuring();
  const bool through =
      walk_->go_on(bytes, [this](storage::Table table, std::string_view key, std::string_view value) {
        inspection_->row(table, key, value);
        pairs_->row(table, key, value);
      });
  if (!through) return false;
  flaw_ = inspection_->verdict();
  plan_ = pairs_->finish();
  pairs_.reset();
  walk_.reset();
  return true;
}

void SnapshotWriter::begin_filling() {
  if (walk_) return;
  walk_ = std::make_unique<Walk>(*state_, std::vector{table::history, table::leases});
  pairs_ =
      std::make_unique<Pairs>(small_, told_, [this](std::string_view page) { out_->append(page); }, &plan_);
}

void SnapshotWriter::fill_event(std::string& out, Position at, bool deleted, std::string_view key,
                                std::string_view tail) {
  out_ = &out;
  begin_filling();
  pairs_->event(at, deleted, key, tail);
  out_ = nullptr;
}

void SnapshotWriter::fill(std::string& out, std::size_t bytes) {
  out_ = &out;
  begin_filling();
  while (!done_ && out.size() < bytes) {
    done_ = walk_->go_on(1, [this](storage::Table table, std::string_view key, std::string_view value) {
      pairs_->row(table, key, value);
    });
    if (done_) pairs_->finish();
  }
  out_ = nullptr;
}

}  // namespace quorate::models::etcd::exchange
