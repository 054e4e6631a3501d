// ZooKeeper's data model: a tree of nodes with versions and access lists, sessions with ephemeral nodes,
// watches. What changes the tree is a Command in the log; what reads it is asked of the replica at hand.
//
// Answers, of commands and of reads, are what stands behind the xid of a reply on the wire: zxid, error code,
// record. So a reply is its length, the xid, and the answer as it is.
//
// Sessions live in log time: a clock that only advances by Tick commands, which the leader's model asks for
// while there is need. Who hears from a session tells so by Touch. So expiry is decided once, in the log, and
// never early (docs/adr/0004-log-time.md).
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "models/log_time.h"
#include "models/model.h"
#include "zookeeper/model/namespaces.h"
#include "zookeeper/model/protocol.h"

namespace quorate::models::znode {

// A session is attached to one connection at a time, by a number that no other connection to any server has
// had (say a random one). What still comes from an earlier connection is refused with session_moved.
using Attachment = std::uint64_t;

// What a client asked that may change something: is_command() tells. The body is the record as it came. The
// model has no settings of its own: nodes that differ in them would come to different states.
struct Request {
  std::int64_t session = 0;  // 0: the server itself asks; ephemeral nodes it has none
  Attachment attachment = 0;
  std::int32_t type = 0;             // OpCode
  std::int64_t time = 0;             // milliseconds since 1970, by the server's clock: ctime, mtime
  std::vector<Identity> identities;  // ip, and what was proven since
  Bytes body;
  bool enforce_quota = false;  // ZooKeeper's enforceQuota; else quotas only count
};
BOOST_DESCRIBE_STRUCT(Request, (), (session, attachment, type, time, identities, body, enforce_quota))

// A new session. Answered with a ConnectResponse.
struct OpenSession {
  Attachment attachment = 0;
  std::uint8_t server = 0;   // ZooKeeper's `myid`: the first byte of session ids
  std::int64_t time = 0;     // as in Request
  std::int32_t timeout = 0;  // milliseconds, as negotiated
};
BOOST_DESCRIBE_STRUCT(OpenSession, (), (attachment, server, time, timeout))

// A session goes on at another connection. Answered with a ConnectResponse, or session_expired: also where
// the password is not its own.
struct MoveSession {
  std::int64_t session = 0;
  Attachment attachment = 0;
  std::int32_t timeout = 0;  // as negotiated anew
  std::string password;
};
BOOST_DESCRIBE_STRUCT(MoveSession, (), (session, attachment, timeout, password))

// These sessions were heard from. Each needs to be told of at least every third of its time-out.
struct Touch {
  std::vector<std::int64_t> sessions;
};
BOOST_DESCRIBE_STRUCT(Touch, (), (sessions))

using models::Tick;

// What /zookeeper/config shows: lines as `server.1=host:2888:3888:participant;0.0.0.0:2181`. The line with
// the version is added. Changes nothing where the lines are those that are there.
struct Configure {
  std::string servers;
  std::int64_t time = 0;  // as in Request
};
BOOST_DESCRIBE_STRUCT(Configure, (), (servers, time))

// In the log as codec::encode(Command(...)).
using Command = std::variant<Request, OpenSession, MoveSession, Touch, Tick, Configure>;
Bytes encode(const Command& command);

// Whether a request of this type goes through the log, as Request. `auth`, `ping` and `sasl` are the
// connection's own affair; everything else is a read (`sync`: behind a read barrier).
[[nodiscard]] bool is_command(OpCode type);

struct Answer {
  std::int64_t zxid = 0;
  Error error = Error::ok;
  Bytes body;  // empty where there is an error
  friend bool operator==(const Answer&, const Answer&) = default;
};
[[nodiscard]] Answer parse_answer(const Bytes& answer);
[[nodiscard]] Bytes make_answer(std::int64_t zxid, Error error, std::string_view body = {});

// 16 bytes that follow from the id, the same as ZooKeeper's: sessions of before can go on.
[[nodiscard]] std::string password_of(std::int64_t session);

// What a client says in `auth` with the scheme "digest", `user:password`, as the identity it proves:
// `user:` and a hash. The algorithm has OpenSSL's name.
[[nodiscard]] Identity digest_identity(std::string_view user_and_password, const char* algorithm = "SHA1");
// The one that may do everything. A server adds it to the identities of who proves the digest that is
// configured as super's, and to everybody's where access lists are switched off.
[[nodiscard]] inline Identity super_identity() { return {"super", ""}; }

// Something that happened to a node which somebody watches.
struct Event {
  std::int64_t zxid = 0;  // of the change
  EventType type{};
  Bytes record;  // WatcherEvent, as on the wire; shared by all who get it
};

// Who sits behind a connection. Called from within the model's open(), committed(), connect() and read();
// nothing of the model may be called from here.
class Client {
 public:
  Client() = default;
  Client(const Client&) = delete;
  Client& operator=(const Client&) = delete;
  virtual ~Client() = default;
  // In the order of zxids, and before any answer that can tell of the change: what is written to the client
  // in the order in which it is given is right.
  virtual void event(const Event& event) = 0;
  // The session has ended (session_expired), or goes on elsewhere (session_moved): nothing more will come,
  // and the connection is to be closed, behind the answers that are still due.
  virtual void ended(Error why) = 0;
};

using ConnectionId = std::uint64_t;

struct Watches {  // for the four-letter words
  std::int64_t session = 0;
  std::vector<std::string> paths;
};

struct SessionInfo {
  std::int64_t session = 0;
  std::int32_t timeout = 0;  // milliseconds
  std::int64_t left = 0;     // until it expires unless it is heard from, in milliseconds of log time
};

struct Applied {              // by this server, since it started
  std::uint64_t changes = 0;  // commands that took a zxid, and their bytes
  std::size_t last_size = 0;
  std::size_t least_size = 0;
  std::size_t most_size = 0;
  std::uint64_t expired_sessions = 0;
};

struct Statistics {
  std::int64_t zxid = 0;
  std::uint64_t nodes = 0;
  std::uint64_t ephemerals = 0;
  std::uint64_t data_bytes = 0;  // paths and data
  std::uint64_t sessions = 0;
  std::uint64_t connections = 0;  // of this server, as are the following
  std::uint64_t watches = 0;      // each of a path by a connection
  std::uint64_t watched_paths = 0;
  std::uint64_t watching_connections = 0;
  Applied applied = {};
};

// Who times the applying of commands. The model has no clock, and learns nothing from here.
class Progress {
 public:
  Progress() = default;
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;
  virtual ~Progress() = default;
  // In front of each command. `asked`: its `time`, if a client asked for it.
  virtual void applying(Index entry, std::optional<std::int64_t> asked) = 0;
  virtual void applied() = 0;  // behind each batch
};

class ZnodeModel : public Model {
 public:
  static std::unique_ptr<ZnodeModel> create();

  // A connection of this server, with the session that is attached to it. `client` is valid until
  // disconnect(), also behind ended(). Its watches are gone with it: clients set them anew at the next one.
  virtual ConnectionId connect(std::int64_t session, Attachment attachment, std::vector<Identity> identities,
                               Client& client) = 0;
  // The same for a session that is not in the log, and only reads.
  virtual ConnectionId connect_local(std::int64_t session, std::vector<Identity> identities,
                                     Client& client) = 0;
  virtual void identify(ConnectionId connection, std::vector<Identity> identities) = 0;  // behind an `auth`
  virtual void disconnect(ConnectionId connection) = 0;

  // Any request that is no command, against the applied state; sets the watches it asks for. Events that
  // setWatches finds to have been missed are given to the client before it returns.
  virtual Bytes read(ConnectionId connection, OpCode type, std::string_view body) = 0;

  // The answer to a request if the applied state refuses it, and else nothing. It changes nothing.
  [[nodiscard]] virtual std::optional<Answer> refusal_of(const Request& /*request*/) { return std::nullopt; }

  // Of the applied state: what a reply to `ping` carries, and what a client must not have seen more than.
  [[nodiscard]] virtual std::int64_t zxid() const = 0;
  [[nodiscard]] virtual Statistics statistics() const = 0;
  [[nodiscard]] virtual std::vector<SessionInfo> sessions() const = 0;
  [[nodiscard]] virtual std::vector<std::string> ephemerals(std::int64_t session) const = 0;
  [[nodiscard]] virtual std::vector<Watches> watches() const = 0;  // by connection
  [[nodiscard]] virtual ByNamespace<QuotaSums> quota_sums() const = 0;

  Namespaces namespaces;
  Progress* progress = nullptr;

  // If set, it is told of the nodes that went with a session, once that is committed.
  std::function<void(std::int64_t session, const std::vector<std::string>& paths)> on_ephemerals_ended;
};

}  // namespace quorate::models::znode
