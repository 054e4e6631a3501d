// The model as it is built: commands (znode_model.cc, commands.cc), reads (reads.cc), requests about watches
// (watching.cc).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "zookeeper/model/operation.h"
#include "zookeeper/model/quotas.h"
#include "zookeeper/model/sessions.h"
#include "zookeeper/model/tables.h"
#include "zookeeper/model/watch_hub.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::models::znode {

class Implementation final : public ZnodeModel {
 public:
  void open(storage::Engine& engine) override;
  std::optional<Bytes> begin_at(const Place& place, const Bytes& command, storage::Transaction& txn,
                                Pace& pace) override {
    agreed_time_ = place.agreed_time;
    entry_ = place.index;
    return Model::begin(command, txn, pace);
  }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override;
  void settle(storage::Transaction& txn) override;
  void forget_nodes(storage::Transaction& txn) override;
  void committed(Index) override;
  std::optional<Bytes> periodic(const ClockReading& now) override;
  Bytes query(const Bytes& request) override;
  [[nodiscard]] Bytes digest() const override;
  [[nodiscard]] std::unique_ptr<storage::Inspection> inspection() const override;

  ConnectionId connect(std::int64_t session, Attachment attachment, std::vector<Identity> identities,
                       Client& client) override;
  ConnectionId connect_local(std::int64_t session, std::vector<Identity> identities,
                             Client& client) override {
    return hub_.connect(session, 0, std::move(identities), client);
  }
  void identify(ConnectionId connection, std::vector<Identity> identities) override;
  void disconnect(ConnectionId connection) override { hub_.disconnect(connection); }
  Bytes read(ConnectionId connection, OpCode type, std::string_view body) override;
  [[nodiscard]] std::optional<Answer> refusal_of(const Request& request) override;
  [[nodiscard]] std::int64_t zxid() const override { return state_.zxid; }
  [[nodiscard]] Statistics statistics() const override;
  [[nodiscard]] std::vector<SessionInfo> sessions() const override { return sessions_.list(state_.log_time); }
  [[nodiscard]] std::vector<std::string> ephemerals(std::int64_t session) const override;
  [[nodiscard]] std::vector<Watches> watches() const override { return hub_.list(); }
  [[nodiscard]] ByNamespace<QuotaSums> quota_sums() const override { return quotas_.sums(*engine_); }

 private:
  struct Ended {  // a session, or its stay at a connection
    std::int64_t session = 0;
    std::optional<Attachment> now_at;
    std::vector<std::string> ephemerals = {};  // that went with it
  };
  // In the order in which they are to be told.
  using News = std::variant<Change, Ended>;
  struct Answered {
    Error error = Error::ok;
    std::string body;
  };

  // commands.cc
  Answered execute(const Request& request, storage::Transaction& txn);
  Answered execute(const OpenSession& open, storage::Transaction& txn);
  Answered execute(const MoveSession& move, storage::Transaction& txn);
  Answered execute(const Touch& touch, storage::Transaction& txn);
  Answered execute(const Tick& tick, storage::Transaction& txn);
  Answered execute(const Configure& configure, storage::Transaction& txn);
  [[nodiscard]] Error check_session(std::int64_t session, Attachment attachment) const;
  [[nodiscard]] Tree tree_at(const storage::Reader& state, std::int64_t time);
  void save(Tree& tree, storage::Transaction& txn);
  void end_session(std::int64_t session, std::int64_t time, storage::Transaction& txn);
  void remove_due(storage::Transaction& txn);

  // reads.cc
  struct Reader {                 // who asks
    ConnectionId connection = 0;  // 0: sets no watches
    std::int64_t session = 0;
    const std::vector<Identity>& identities;
  };
  Answered read(const Reader& who, OpCode type, std::string_view body);
  Error exists(const Reader& who, const PathAndWatchRequest& request, std::string& response);
  Error get_data(const Reader& who, const PathAndWatchRequest& request, std::string& response);
  Error get_children(const Reader& who, const PathAndWatchRequest& request, bool with_stat,
                     std::string& response);
  Error get_acl(const Reader& who, std::string_view path, std::string& response) const;
  Error count_children(const Reader& who, std::string_view path, std::string& response) const;
  void get_ephemerals(const Reader& who, std::string_view prefix, std::string& response) const;
  Error read_many(const Reader& who, std::string_view body, std::string& response);
  void watch(const Reader& who, const PathAndWatchRequest& request, std::uint8_t way);

  // watching.cc
  void set_watches(const Reader& who, const SetWatches2Request& request);
  Error add_watch(const Reader& who, const AddWatchRequest& request, std::string& response);
  Error look_for_watches(const Reader& who, const WatchesRequest& request, bool remove);
  void catch_up(const Reader& who, std::string_view path, std::uint8_t way, std::int64_t since);

  storage::Engine* engine_ = nullptr;
  std::optional<Duration> agreed_time_;  // of the command at hand
  Index entry_;                          // likewise

  State state_;  // after what was applied last
  State saved_;  // by the last settle()
  Sessions sessions_;
  Applied applied_;
  Quotas quotas_;
  WatchHub hub_;
  std::vector<Change> changes_;  // of the command at hand
  std::vector<News> news_;       // applied, not yet committed
};

}  // namespace quorate::models::znode
