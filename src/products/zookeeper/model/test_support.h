// What the model's tests share: a model over an engine in memory, driven as a replica drives it, and clients
// that note what they are told.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <gtest/gtest.h>

#include "storage/memory_engine.h"
#include "zookeeper/model/jute.h"
#include "zookeeper/model/tables.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::models::znode::test {

inline const std::vector<Acl> open_acl{{permission::all, {"world", "anyone"}}};

inline std::string name_of(EventType type) {
  switch (type) {
    case EventType::node_created: return "created";
    case EventType::node_deleted: return "deleted";
    case EventType::node_data_changed: return "changed";
    case EventType::node_children_changed: return "children";
    default: return "?";
  }
}

class Listener final : public Client {
 public:
  void event(const Event& event) override {
    const auto record = jute::decode<WatcherEvent>(event.record.view());
    ASSERT_TRUE(record);
    EXPECT_EQ(record->type, event.type);
    EXPECT_EQ(record->state, KeeperState::sync_connected);
    events.push_back(fmt::format("{} {}", name_of(event.type), record->path));
    zxids.push_back(event.zxid);
  }
  void ended(Error reason) override { why = reason; }

  std::vector<std::string> take() { return std::exchange(events, {}); }

  std::vector<std::string> events;
  std::vector<std::int64_t> zxids;
  std::optional<Error> why;
};

struct Created {
  Error error = Error::ok;
  std::string path;
  Stat stat;
};

class Replica {
 public:
  Replica() : engine_(storage::make_memory_engine()), model_(ZnodeModel::create()) { model_->open(*engine_); }

  // Applies the commands as one batch.
  std::vector<Answer> apply(const std::vector<Command>& commands) {
    storage::Transaction txn(*engine_);
    std::vector<Answer> answers;
    for (const Command& one : commands) answers.push_back(parse_answer(model_->apply(encode(one), txn)));
    model_->settle(txn);
    model_->committed(++index_);
    return answers;
  }
  Answer apply(const Command& one) { return apply(std::vector<Command>{one}).front(); }

  // Each session is at the attachment with its own number.
  std::int64_t open_session(Duration timeout = 10s) {
    const Answer answer = apply(OpenSession{.attachment = ++attachments_,
                                            .server = 1,
                                            .time = now,
                                            .timeout = static_cast<std::int32_t>(timeout / 1ms)});
    const auto response = jute::decode<ConnectResponse>(answer.body.view());
    EXPECT_TRUE(response);
    EXPECT_EQ(response->password, password_of(response->session));
    attached_[response->session] = attachments_;
    return response->session;
  }
  Answer move_session(std::int64_t session, std::string password) {
    const Answer answer = apply(MoveSession{session, ++attachments_, 10'000, std::move(password)});
    if (answer.error == Error::ok) attached_[session] = attachments_;
    return answer;
  }
  Attachment attachment(std::int64_t session) { return attached_[session]; }

  template <class Record>
  Request make(OpCode type, const Record& record, std::int64_t session = 0) {
    if (session == 0) session = own_session();
    return {.session = session,
            .attachment = attached_[session],
            .type = static_cast<std::int32_t>(type),
            .time = now,
            .identities = identities,
            .body = Bytes::adopt(jute::encode(record)),
            .enforce_quota = enforce_quota};
  }
  template <class Record>
  Answer ask(OpCode type, const Record& record, std::int64_t session = 0) {
    return apply(make(type, record, session));
  }
  std::int64_t own_session() {
    if (own_ == 0) own_ = open_session(1h);
    return own_;
  }

  Created create(std::string_view path, std::string_view data = "", CreateMode mode = CreateMode::persistent,
                 std::int64_t session = 0, const std::vector<Acl>& acl = open_acl) {
    const OpCode type = mode == CreateMode::container ? OpCode::create_container : OpCode::create2;
    return created(ask(type, CreateRequest{path, data, acl, static_cast<std::int32_t>(mode)}, session));
  }
  Created create_with_ttl(std::string_view path, std::int64_t ttl,
                          CreateMode mode = CreateMode::persistent_with_ttl) {
    return created(
        ask(OpCode::create_ttl, CreateTtlRequest{path, "", open_acl, static_cast<std::int32_t>(mode), ttl}));
  }
  Error remove(std::string_view path, std::int32_t version = -1) {
    return ask(OpCode::delete_node, PathAndVersionRequest{path, version}).error;
  }
  Error set(std::string_view path, std::string_view data, std::int32_t version = -1) {
    return ask(OpCode::set_data, SetDataRequest{path, data, version}).error;
  }
  Error close(std::int64_t session) { return ask(OpCode::close_session, PathRequest{}, session).error; }

  // Reads, by a connection that is there for them, or by `by`.
  template <class Record>
  Answer read(OpCode type, const Record& record, ConnectionId by = 0) {
    return parse_answer(model_->read(by, type, jute::encode(record)));
  }
  std::optional<Stat> stat(std::string_view path) {
    const Answer answer = read(OpCode::exists, PathAndWatchRequest{path});
    if (answer.error != Error::ok) return std::nullopt;
    return jute::decode<StatResponse>(answer.body.view())->stat;
  }
  std::optional<std::string> data(std::string_view path) {
    const Answer answer = read(OpCode::get_data, PathAndWatchRequest{path});
    if (answer.error != Error::ok) return std::nullopt;
    return std::string(jute::decode<GetDataResponse>(answer.body.view())->data);
  }
  std::vector<std::string> children(std::string_view path) {
    const Answer answer = read(OpCode::get_children, PathAndWatchRequest{path});
    EXPECT_EQ(answer.error, Error::ok);
    const auto response = jute::decode<GetChildrenResponse>(answer.body.view());
    return {response->children.begin(), response->children.end()};
  }
  ConnectionId connect(Client& listener, std::int64_t session = 0) {
    if (session == 0) session = open_session(1h);
    return model_->connect(session, attached_[session], identities, listener);
  }

  // The next tick: `elapsed` on the clock of one leader after the one before.
  void tick(Duration elapsed) { apply(Tick{{NodeId(1), 1, clock_ += elapsed}, load_state(*engine_).ticks}); }
  void pass(Duration time) {
    for (; time > 1s; time -= 1s) tick(1s);
    tick(time);
  }
  // The time of sessions that were heard from begins.
  void begin_time() { tick({}), tick({}); }

  void reopen() {
    model_ = ZnodeModel::create();
    model_->open(*engine_);
  }
  // What is wrong with the rows, if anything.
  std::optional<std::string> inspect() { return storage::inspect(*engine_, *model_->inspection()); }

  ZnodeModel& model() { return *model_; }
  storage::Engine& engine() { return *engine_; }

  std::vector<Identity> identities;
  std::int64_t now = 1'700'000'000'000;
  bool enforce_quota = false;

 private:
  static Created created(const Answer& answer) {
    if (answer.error != Error::ok) return {answer.error, {}, {}};
    const auto response = jute::decode<Create2Response>(answer.body.view());
    return {Error::ok, std::string(response->path), response->stat};
  }

  std::unique_ptr<storage::Engine> engine_;
  std::unique_ptr<ZnodeModel> model_;
  std::map<std::int64_t, Attachment> attached_;
  Attachment attachments_ = 0;
  std::int64_t own_ = 0;
  Index index_;
  Duration clock_{};
};

}  // namespace quorate::models::znode::test
