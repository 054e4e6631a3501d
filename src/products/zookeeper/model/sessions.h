// Sessions in log time: the clock advances by Tick commands only, so that every replica ends the same session
// at the same point of the log. A session's time begins with the second tick behind the last word of it:
// whoever proposed that one had applied the first, and with it the word. (docs/adr/0004-log-time.md)
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include <boost/describe.hpp>

#include "zookeeper/model/tables.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::models::znode {

struct Session {
  Attachment attachment = 0;
  std::int32_t timeout = 0;       // milliseconds
  Duration expiry{};              // in log time, once its time has begun
  std::uint64_t begins_with = 0;  // this tick (State::ticks); 0: it has begun
};
BOOST_DESCRIBE_STRUCT(Session, (), (attachment, timeout, expiry, begins_with))

class Sessions {
 public:
  void load(const storage::Reader& reader);

  [[nodiscard]] std::size_t size() const { return all_.size(); }
  [[nodiscard]] const Session* find(std::int64_t session) const;
  [[nodiscard]] std::vector<SessionInfo> list(Duration log_time) const;  // by id
  // Those that are due, earliest first, ties by id; at most `limit`.
  [[nodiscard]] std::vector<std::int64_t> expired(Duration log_time, std::size_t limit) const;

  // An id that no session has had. The first byte is the server's, the rest grows with time.
  static std::int64_t new_id(std::uint8_t server, std::int64_t time, State& state);
  // A new one, or one that was heard from, maybe at another connection.
  void set(std::int64_t id, Attachment attachment, std::int32_t timeout, State& state,
           storage::Transaction& txn);
  // Begins the time of those that the last tick begins with.
  void begin(State& state, storage::Transaction& txn);
  void remove(std::int64_t id, State& state, storage::Transaction& txn);

 private:
  void write(std::int64_t id, const Session& session, State& state, storage::Transaction& txn);
  void forget(std::int64_t id, State& state);
  void index(std::int64_t id, const Session& session);

  std::unordered_map<std::int64_t, Session> all_;
  std::set<std::pair<Duration, std::int64_t>> by_expiry_;
  std::set<std::pair<std::uint64_t, std::int64_t>> by_begin_;  // those whose time has not begun
  std::string scratch_;
};

}  // namespace quorate::models::znode
