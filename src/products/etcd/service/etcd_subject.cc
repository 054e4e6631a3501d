// etcd's keys, with their history, as users and roles permit.
#include <algorithm>

#include "api/proto/rpc.pb.h"
#include "cluster/pool.h"
#include "cluster/shard_groups.h"
#include "etcd/api/errors.h"
#include "etcd/api/password.h"
#include "etcd/model/users.h"
#include "etcd/service/shard_reads.h"
#include "observatory/log_subject.h"
#include "proof/text.h"
#include "storage/seal.h"

namespace quorate::server {
namespace {

namespace etcd = models::etcd;

template <class Message>
bool parse_into(Message& message, std::string_view bytes) {
  return message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

std::vector<std::string> etcd_keys_of(const Bytes& command) {
  constexpr std::size_t most_keys = 8;
  std::string_view rest = command.view();
  if (etcd::Caller caller; !etcd::take_caller(rest, caller) || rest.empty()) return {};
  const auto op = static_cast<etcd::Op>(rest.front());
  rest.remove_prefix(1);
  if (etcdserverpb::PutRequest put; op == etcd::Op::put && parse_into(put, rest)) return {put.key()};
  if (etcdserverpb::DeleteRangeRequest erase; op == etcd::Op::delete_range && parse_into(erase, rest))
    return {erase.key()};
  std::vector<std::string> keys;
  if (etcdserverpb::TxnRequest txn; op == etcd::Op::txn && parse_into(txn, rest)) {
    for (const auto& each : txn.success()) {
      if (each.has_request_put()) keys.push_back(each.request_put().key());
      if (each.has_request_delete_range()) keys.push_back(each.request_delete_range().key());
      if (keys.size() == most_keys) break;
    }
  }
  return keys;
}

dashboard::Subject::Told<void> judge_txn(const Bytes& answer) {
  const auto result = codec::decode<etcd::Result>(answer);
  const etcd::Error error = result ? result->error : etcd::Error::malformed;
  if (error != etcd::Error::none) return std::unexpected(api::etcd::status_of(error).message);
  etcdserverpb::TxnResponse response;
  if (!parse_into(response, result->body.view()) || !response.succeeded())
    return std::unexpected(dashboard::changed_meanwhile);
  return {};
}

class EtcdSubject final : public LogSubject<etcd::EtcdModel> {
 public:
  EtcdSubject(const Served& served, Sharding& sharding) : LogSubject(served), sharding_(sharding) {}

  void describe(dashboard::Replica& replica) override {
    const etcd::Statistics now = sharding_.statistics();
    const cluster::KeyspaceRow* row =
        served_.pool != nullptr ? served_.pool->atlas().keyspace_named(served_.config.name) : nullptr;
    for (auto& [id, first] : sharding_.first_keys()) {
      if (row != nullptr)
        replica.shards.push_back(
            {cluster::ShardGroup{row->serial, id}.name(), Bytes::adopt(std::move(first))});
    }
    replica.bytes = now.bytes;
    replica.quota = served_.config.quota;
    replica.facts = {{"keys", std::to_string(now.keys)},
                     {"revision", std::to_string(now.revision)},
                     {"leases", std::to_string(now.leases)}};
    for (const etcd::Alarm& alarm : model().alarms()) {
      const std::string& name =
          etcdserverpb::AlarmType_Name(static_cast<etcdserverpb::AlarmType>(alarm.type));
      if (std::ranges::count(replica.alarms, name) == 0) replica.alarms.push_back(name);
    }
  }
  KeysOf keys_of() const override { return &etcd_keys_of; }
  dashboard::Asks asks() override {
    return users().enabled() ? dashboard::Asks::user : dashboard::Asks::nothing;
  }

  // By this node's own state, since etcd's login needs a quorum. bcrypt is slow, so what it has passed is
  // kept.
  void log_in(const dashboard::Login& login, LoggedIn done) override {
    constexpr std::size_t most_passed = 256;
    if (!users().enabled()) return done(dashboard::Viewer{Rank::admin});
    if (login.name.empty()) return done(dashboard::Viewer());
    const std::string hash = hash_of(login.name);
    storage::Sha256 sum;
    sum.add(fmt::format("{}\n{}\n{}", hash, login.name, login.secret));
    std::string digest = sum.sum();
    if (passed_.contains(digest)) return done(viewer_of(login.name));
    if (*comparing_) return done(std::unexpected("Another login is being checked."));
    *comparing_ = true;
    auto fits = std::make_shared<bool>(false);
    served_.keyspace.lane().io().work(
        served_.keyspace.id(),
        [fits, hash, password = login.secret, cost = served_.config.password_cost] {
          if (hash.empty()) return api::etcd::waste_time(cost);
          *fits = api::etcd::is_password(password, hash);
        },
        [this, alive = std::weak_ptr(comparing_), fits, hash, name = login.name, digest = std::move(digest),
         done = std::move(done)]() mutable {
          if (alive.expired()) return;
          *comparing_ = false;
          if (!*fits || hash != hash_of(name)) return done(dashboard::Viewer());
          if (passed_.size() == most_passed) passed_.clear();
          passed_.insert(digest);
          done(viewer_of(name));
        });
  }

  bool may_see(const dashboard::Viewer& viewer, std::string_view key) override {
    return may(viewer, etcd::Need::read, key);
  }
  std::vector<dashboard::Shelf> shelves() override { return {{"keys", "/", true, !sharding_.active()}}; }

  void list_then(const dashboard::Viewer& viewer, const dashboard::Query& query,
                 std::move_only_function<void(Told<dashboard::Page>)> done) override {
    reads_.run<dashboard::Page>([this, viewer, query] { return list(viewer, query); }, std::move(done));
  }
  void item_then(const dashboard::Viewer& viewer, const std::string& shelf, const std::string& key,
                 std::move_only_function<void(Told<dashboard::Item>)> done) override {
    reads_.run<dashboard::Item>([this, viewer, shelf, key] { return item(viewer, shelf, key); },
                                std::move(done));
  }

  Told<dashboard::Page> list(const dashboard::Viewer& viewer, const dashboard::Query& query) override {
    constexpr std::size_t portion = 8U << 10U;
    const etcd::Cover readable = cover_of(viewer);
    dashboard::Pager pager(query, '/');
    while (pager.wants()) {
      const std::string from = pager.from().empty() ? std::string(1, '\0') : pager.from();
      const etcd::Cover::End* end = readable.end_behind(from);
      etcd::Cover::End next = end == nullptr ? readable.begin_behind(from) : *end;
      if (end != nullptr) {
        etcdserverpb::RangeRequest request;
        request.set_key(from);
        request.set_range_end(end->value_or(std::string(1, '\0')));
        etcd::RangeCursor cursor;
        etcdserverpb::RangeResponse response;
        const etcd::Result part =
            sharding_.active() ? reads_.part(request, cursor) : model().range_part(request, cursor, portion);
        if (part.error != etcd::Error::none || !parse_into(response, part.body.view()))
          return std::unexpected(api::etcd::status_of(part).message);
        for (const auto& kv : response.kvs()) {
          if (dashboard::Row* row = pager.take(kv.key(), kv.value()))
            row->note = fmt::format("revision {}", kv.mod_revision());
        }
        if (!pager.wants()) break;
        if (!cursor.done) next = cursor.next;
      }
      next ? pager.skip_to(*next) : pager.end();
    }
    return pager.page();
  }

  Told<dashboard::Item> item(const dashboard::Viewer& viewer, const std::string&,
                             const std::string& key) override {
    constexpr std::size_t most_versions = 20;
    constexpr std::uint64_t most_bytes = 1U << 20U;
    if (key.empty() || !may_see(viewer, key)) return std::unexpected(dashboard::not_permitted);
    dashboard::Item item{.editable = may(viewer, etcd::Need::write, key)};
    etcdserverpb::RangeRequest request;
    request.set_key(key);
    for (std::uint64_t bytes = 0;;) {
      const etcd::Result result = sharding_.active() ? reads_.range(request) : model().range(request);
      if (result.error == etcd::Error::unavailable)
        return std::unexpected(api::etcd::status_of(result).message);
      etcdserverpb::RangeResponse response;
      if (result.error == etcd::Error::compacted) item.remark = "Older values were compacted.";
      if (result.error != etcd::Error::none || !parse_into(response, result.body.view()) ||
          response.kvs().empty())
        break;
      const mvccpb::KeyValue& kv = response.kvs(0);
      if (!std::exchange(item.found, true)) {
        item.stamp = std::to_string(kv.mod_revision());
        item.facts = {{"version", std::to_string(kv.version())},
                      {"created in revision", std::to_string(kv.create_revision())}};
        if (kv.lease() != 0) item.facts.push_back({"lease", fmt::format("{:x}", kv.lease())});
      }
      item.versions.push_back(
          dashboard::version_of(fmt::format("revision {}", kv.mod_revision()), kv.value()));
      if (kv.version() <= 1 || kv.mod_revision() <= 1) break;
      if (bytes += kv.value().size(); item.versions.size() == most_versions || bytes > most_bytes) {
        item.remark = "There may be older values: `quorate get --rev` reads them.";
        break;
      }
      request.set_revision(kv.mod_revision() - 1);
    }
    return item;
  }

  dashboard::Feed changes(const dashboard::Viewer& viewer, const std::string& folder,
                          std::uint64_t since) override {
    constexpr std::int64_t most_revisions = 200;
    const etcd::Statistics now = model().statistics();
    const auto asked = static_cast<std::int64_t>(since);
    const std::int64_t first = std::max({asked + 1, now.revision - most_revisions, now.compact_revision + 1});
    dashboard::Feed feed{.upto = static_cast<std::uint64_t>(now.revision),
                         .skipped = since != 0 && first > asked + 1};
    if (first > now.revision || sharding_.active()) return feed;
    const std::string all(1, '\0');
    etcd::WatchHub& hub = model().watches();
    const etcd::WatchId watch = hub.add({folder.empty() ? all : folder, all, first}, [] {});
    const etcd::WatchBatch batch = hub.poll(watch, 1U << 20U);
    hub.remove(watch);
    feed.skipped = feed.skipped || batch.more;
    for (auto at = batch.events.rbegin();
         at != batch.events.rend() && at - batch.events.rbegin() < 4 * most_revisions; ++at) {
      mvccpb::Event event;
      if (!parse_into(event, at->view()) || !event.kv().key().starts_with(folder) ||
          !may_see(viewer, event.kv().key()))
        continue;
      if (feed.rows.size() == dashboard::rows_of_a_page) {
        feed.skipped = since != 0;
        break;
      }
      const bool gone = event.type() == mvccpb::Event::DELETE;
      feed.rows.push_back(
          {.key = Bytes::copy(event.kv().key()),
           .preview = dashboard::preview_of(event.kv().value()),
           .note = fmt::format("{} in revision {}", gone ? "deleted" : "put", event.kv().mod_revision()),
           .level = gone ? dashboard::Level::critical : dashboard::Level::fine});
    }
    std::ranges::reverse(feed.rows);
    return feed;
  }

  void edit(const dashboard::Viewer& viewer, const dashboard::Edit& edit, Edited done) override {
    const std::uint64_t quota = served_.config.quota;
    if (edit.value && quota != 0 &&
        sharding_.statistics().bytes + edit.key.size() + edit.value->size() >= quota)
      return done(std::unexpected("The keyspace has reached its quota."));
    etcdserverpb::TxnRequest txn;
    auto& same = *txn.add_compare();
    same.set_key(edit.key);
    same.set_target(etcdserverpb::Compare::MOD);
    same.set_mod_revision(static_cast<std::int64_t>(proof::from_decimal(edit.stamp).value_or(0)));
    if (edit.value) {
      auto& put = *txn.add_success()->mutable_request_put();
      put.set_key(edit.key);
      put.set_value(*edit.value);
      put.set_ignore_lease(same.mod_revision() != 0);  // it keeps its lease
    } else {
      txn.add_success()->mutable_request_delete_range()->set_key(edit.key);
    }
    propose(etcd::on_behalf(caller_of(viewer), etcd::command(etcd::Op::txn, txn.SerializeAsString())),
            edit.value.has_value(), &judge_txn, std::move(done));
  }

 private:
  [[nodiscard]] const etcd::Users& users() const { return model().users(); }
  [[nodiscard]] etcd::Caller caller_of(const dashboard::Viewer& viewer) const {
    return {viewer.name, users().revision()};
  }
  [[nodiscard]] bool may(const dashboard::Viewer& viewer, etcd::Need need, std::string_view key = {}) const {
    return users().permits(caller_of(viewer), need, key) == etcd::Error::none;
  }
  [[nodiscard]] std::string hash_of(const std::string& name) const {  // empty: no password fits
    const authpb::User* user = users().user(name);
    return user != nullptr && !user->options().no_password() ? user->password() : "";
  }
  [[nodiscard]] dashboard::Viewer viewer_of(const std::string& name) const {
    dashboard::Viewer viewer{Rank::user, name};
    if (may(viewer, etcd::Need::root)) viewer.rank = Rank::admin;
    return viewer;
  }

  // So that a user with one prefix in a large store does not wait for all that lies before it.
  [[nodiscard]] etcd::Cover cover_of(const dashboard::Viewer& viewer) const {
    etcd::Cover cover;
    if (may(viewer, etcd::Need::root)) cover.add("", std::nullopt);
    const authpb::User* user = users().user(viewer.name);
    if (user == nullptr) return cover;
    for (const std::string& name : user->roles()) {
      const authpb::Role* role = users().role(name);
      if (role == nullptr) continue;
      for (const authpb::Permission& each : role->keypermission()) {
        if (users().permits(caller_of(viewer), etcd::Need::read, each.key(), each.range_end()) ==
            etcd::Error::none)
          cover.add(etcd::KeyRange::of(each.key(), each.range_end()));
      }
    }
    return cover;
  }

  void submit(Bytes command, replica::Done done) override {
    sharding_.propose(std::move(command), std::move(done));
  }

  Sharding& sharding_;
  ShardReads reads_{sharding_};
  std::set<std::string> passed_;  // digests of logins, each with the hash that it has fitted
  std::shared_ptr<bool> comparing_ = std::make_shared<bool>(false);
};

}  // namespace

SubjectPtr etcd_subject(const Served& served, Sharding& sharding) {
  return std::make_unique<EtcdSubject>(served, sharding);
}

}  // namespace quorate::server
