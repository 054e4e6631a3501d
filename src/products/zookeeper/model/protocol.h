// What ZooKeeper's clients (3.4 to 3.9) and servers tell each other: codes, and records as plain structs in
// the order of the wire (jute.h). A frame is its length (4 bytes), then the records.
//
//   client: ConnectRequest, then for each request a RequestHeader and the record of its OpCode
//   server: ConnectResponse, then ReplyHeader and the response's record, none where there is an error
//
// Views in records that were read point into what they were read from.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

namespace quorate::models::znode {

enum class OpCode : std::int32_t {
  notification = 0,
  create = 1,
  delete_node = 2,
  exists = 3,
  get_data = 4,
  set_data = 5,
  get_acl = 6,
  set_acl = 7,
  get_children = 8,
  sync = 9,
  ping = 11,
  get_children2 = 12,
  check = 13,
  multi = 14,
  create2 = 15,
  reconfig = 16,
  check_watches = 17,
  remove_watches = 18,
  create_container = 19,
  delete_container = 20,  // only servers send it
  create_ttl = 21,
  multi_read = 22,
  auth = 100,
  set_watches = 101,
  sasl = 102,
  get_ephemerals = 103,
  get_all_children_number = 104,
  set_watches2 = 105,
  add_watch = 106,
  who_am_i = 107,
  create_session = -10,
  close_session = -11,
  error = -1,
};

enum class Error : std::int32_t {
  ok = 0,
  system_error = -1,
  runtime_inconsistency = -2,
  data_inconsistency = -3,
  connection_loss = -4,
  marshalling_error = -5,
  unimplemented = -6,
  operation_timeout = -7,
  bad_arguments = -8,
  new_config_no_quorum = -13,
  reconfig_in_progress = -14,
  unknown_session = -12,
  api_error = -100,
  no_node = -101,
  no_auth = -102,
  bad_version = -103,
  no_children_for_ephemerals = -108,
  node_exists = -110,
  not_empty = -111,
  session_expired = -112,
  invalid_callback = -113,
  invalid_acl = -114,
  auth_failed = -115,
  session_moved = -118,
  not_read_only = -119,
  ephemeral_on_local_session = -120,
  no_watcher = -121,
  request_timeout = -122,
  reconfig_disabled = -123,
  session_closed_require_sasl_auth = -124,
  quota_exceeded = -125,
  throttled_op = -127,
};

// The xid of a reply that answers no numbered request.
namespace xid {
inline constexpr std::int32_t notification = -1;
inline constexpr std::int32_t ping = -2;
inline constexpr std::int32_t auth = -4;
inline constexpr std::int32_t set_watches = -8;
}  // namespace xid

namespace permission {
inline constexpr std::int32_t read = 1;
inline constexpr std::int32_t write = 2;
inline constexpr std::int32_t create = 4;
inline constexpr std::int32_t remove = 8;
inline constexpr std::int32_t admin = 16;
inline constexpr std::int32_t all = 31;
}  // namespace permission

enum class CreateMode : std::int32_t {  // CreateRequest::flags
  persistent = 0,
  ephemeral = 1,
  persistent_sequential = 2,
  ephemeral_sequential = 3,
  container = 4,
  persistent_with_ttl = 5,
  persistent_sequential_with_ttl = 6,
};

enum class EventType : std::int32_t {
  none = -1,
  node_created = 1,
  node_deleted = 2,
  node_data_changed = 3,
  node_children_changed = 4,
  data_watch_removed = 5,
  child_watch_removed = 6,
  persistent_watch_removed = 7,
};

enum class KeeperState : std::int32_t {
  disconnected = 0,
  sync_connected = 3,
  auth_failed = 4,
  connected_read_only = 5,
  sasl_authenticated = 6,
  expired = -112,
  closed = 7,
};

enum class WatcherType : std::int32_t {
  children = 1,
  data = 2,
  any = 3,
  persistent = 4,
  persistent_recursive = 5,
};

enum class AddWatchMode : std::int32_t { persistent = 0, persistent_recursive = 1 };

struct Identity {  // Id: who somebody is, by a scheme of telling it
  std::string scheme;
  std::string id;
  friend bool operator==(const Identity&, const Identity&) = default;
};
BOOST_DESCRIBE_STRUCT(Identity, (), (scheme, id))

struct Acl {  // one entry of a node's list
  std::int32_t permissions = 0;
  Identity identity;
  friend bool operator==(const Acl&, const Acl&) = default;
};
BOOST_DESCRIBE_STRUCT(Acl, (), (permissions, identity))

struct Stat {
  std::int64_t czxid = 0;
  std::int64_t mzxid = 0;
  std::int64_t ctime = 0;  // milliseconds since 1970
  std::int64_t mtime = 0;
  std::int32_t version = 0;
  std::int32_t cversion = 0;
  std::int32_t aversion = 0;
  std::int64_t ephemeral_owner = 0;
  std::int32_t data_length = 0;
  std::int32_t num_children = 0;
  std::int64_t pzxid = 0;
  friend bool operator==(const Stat&, const Stat&) = default;
};
BOOST_DESCRIBE_STRUCT(Stat, (),
                      (czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeral_owner, data_length,
                       num_children, pzxid))

// Behind it, from 3.5 on and from some of 3.4: a bool, whether a server that may only read will do.
struct ConnectRequest {
  std::int32_t protocol_version = 0;
  std::int64_t last_zxid_seen = 0;
  std::int32_t timeout = 0;  // milliseconds
  std::int64_t session = 0;  // 0, and -1 from some: a new one
  std::string_view password;
};
BOOST_DESCRIBE_STRUCT(ConnectRequest, (), (protocol_version, last_zxid_seen, timeout, session, password))

// Behind it, for who sent one: a bool, whether this server may only read.
struct ConnectResponse {
  std::int32_t protocol_version = 0;
  std::int32_t timeout = 0;  // 0, as the session: there is none
  std::int64_t session = 0;
  std::string_view password;
};
BOOST_DESCRIBE_STRUCT(ConnectResponse, (), (protocol_version, timeout, session, password))

struct RequestHeader {
  std::int32_t xid = 0;
  OpCode type{};
};
BOOST_DESCRIBE_STRUCT(RequestHeader, (), (xid, type))

struct ReplyHeader {
  std::int32_t xid = 0;
  std::int64_t zxid = 0;
  Error err = Error::ok;
};
BOOST_DESCRIBE_STRUCT(ReplyHeader, (), (xid, zxid, err))

// In front of each part of a multi, multiRead and their answers; behind the last one more, with type -1,
// done and err -1.
struct MultiHeader {
  OpCode type{};
  bool done = false;
  std::int32_t err = 0;
};
BOOST_DESCRIBE_STRUCT(MultiHeader, (), (type, done, err))

struct AuthPacket {
  std::int32_t type = 0;
  std::string_view scheme;
  std::string_view auth;
};
BOOST_DESCRIBE_STRUCT(AuthPacket, (), (type, scheme, auth))

struct WatcherEvent {
  EventType type{};
  KeeperState state = KeeperState::sync_connected;
  std::string_view path;
};
BOOST_DESCRIBE_STRUCT(WatcherEvent, (), (type, state, path))

struct PathRequest {  // getACL, getAllChildrenNumber, getEphemerals (a prefix), sync; and sync's response
  std::string_view path;
};
BOOST_DESCRIBE_STRUCT(PathRequest, (), (path))

struct PathAndWatchRequest {  // exists, getData, getChildren, getChildren2
  std::string_view path;
  bool watch = false;
};
BOOST_DESCRIBE_STRUCT(PathAndWatchRequest, (), (path, watch))

struct PathAndVersionRequest {  // delete, check; version -1 is any
  std::string_view path;
  std::int32_t version = -1;
};
BOOST_DESCRIBE_STRUCT(PathAndVersionRequest, (), (path, version))

struct CreateRequest {  // create, create2, createContainer
  std::string_view path;
  std::string_view data;
  std::vector<Acl> acl;
  std::int32_t flags = 0;
};
BOOST_DESCRIBE_STRUCT(CreateRequest, (), (path, data, acl, flags))

struct CreateTtlRequest {
  std::string_view path;
  std::string_view data;
  std::vector<Acl> acl;
  std::int32_t flags = 0;
  std::int64_t ttl = 0;  // milliseconds
};
BOOST_DESCRIBE_STRUCT(CreateTtlRequest, (), (path, data, acl, flags, ttl))

struct SetDataRequest {
  std::string_view path;
  std::string_view data;
  std::int32_t version = -1;
};
BOOST_DESCRIBE_STRUCT(SetDataRequest, (), (path, data, version))

struct SetAclRequest {
  std::string_view path;
  std::vector<Acl> acl;
  std::int32_t version = -1;
};
BOOST_DESCRIBE_STRUCT(SetAclRequest, (), (path, acl, version))

struct ReconfigRequest {  // each null or comma-separated
  std::string_view joining_servers{};
  std::string_view leaving_servers{};
  std::string_view new_members{};
  std::int64_t cur_config_id = -1;
};
BOOST_DESCRIBE_STRUCT(ReconfigRequest, (), (joining_servers, leaving_servers, new_members, cur_config_id))

struct SetWatchesRequest {
  std::int64_t relative_zxid = 0;
  std::vector<std::string_view> data_watches;
  std::vector<std::string_view> exist_watches;
  std::vector<std::string_view> child_watches;
};
BOOST_DESCRIBE_STRUCT(SetWatchesRequest, (), (relative_zxid, data_watches, exist_watches, child_watches))

struct SetWatches2Request {
  std::int64_t relative_zxid = 0;
  std::vector<std::string_view> data_watches;
  std::vector<std::string_view> exist_watches;
  std::vector<std::string_view> child_watches;
  std::vector<std::string_view> persistent_watches;
  std::vector<std::string_view> persistent_recursive_watches;
};
BOOST_DESCRIBE_STRUCT(SetWatches2Request, (),
                      (relative_zxid, data_watches, exist_watches, child_watches, persistent_watches,
                       persistent_recursive_watches))

struct AddWatchRequest {
  std::string_view path;
  AddWatchMode mode{};
};
BOOST_DESCRIBE_STRUCT(AddWatchRequest, (), (path, mode))

struct WatchesRequest {  // checkWatches, removeWatches
  std::string_view path;
  WatcherType type{};
};
BOOST_DESCRIBE_STRUCT(WatchesRequest, (), (path, type))

struct ErrorResponse {  // of a part of a multi that failed; with 0 the answer to addWatch
  Error err = Error::ok;
};
BOOST_DESCRIBE_STRUCT(ErrorResponse, (), (err))

struct CreateResponse {
  std::string_view path;
};
BOOST_DESCRIBE_STRUCT(CreateResponse, (), (path))

struct Create2Response {  // create2, createContainer, createTTL
  std::string_view path;
  Stat stat;
};
BOOST_DESCRIBE_STRUCT(Create2Response, (), (path, stat))

struct StatResponse {  // exists, setData, setACL
  Stat stat;
};
BOOST_DESCRIBE_STRUCT(StatResponse, (), (stat))

struct GetDataResponse {  // getData, reconfig
  std::string_view data;
  Stat stat;
};
BOOST_DESCRIBE_STRUCT(GetDataResponse, (), (data, stat))

struct GetAclResponse {
  std::vector<Acl> acl;
  Stat stat;
};
BOOST_DESCRIBE_STRUCT(GetAclResponse, (), (acl, stat))

struct GetChildrenResponse {  // getChildren, getEphemerals
  std::vector<std::string_view> children;
};
BOOST_DESCRIBE_STRUCT(GetChildrenResponse, (), (children))

struct GetChildren2Response {
  std::vector<std::string_view> children;
  Stat stat;
};
BOOST_DESCRIBE_STRUCT(GetChildren2Response, (), (children, stat))

struct GetAllChildrenNumberResponse {
  std::int32_t total_number = 0;
};
BOOST_DESCRIBE_STRUCT(GetAllChildrenNumberResponse, (), (total_number))

struct ClientInfo {
  std::string auth_scheme;
  std::string user;
};
BOOST_DESCRIBE_STRUCT(ClientInfo, (), (auth_scheme, user))

struct WhoAmIResponse {
  std::vector<ClientInfo> client_info;
};
BOOST_DESCRIBE_STRUCT(WhoAmIResponse, (), (client_info))

}  // namespace quorate::models::znode
