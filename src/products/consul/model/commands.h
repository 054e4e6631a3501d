// What goes into the log, and what comes back. Add fields and alternatives at the end.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "consul/model/authorizer.h"
#include "consul/model/records.h"
#include "models/log_time.h"

namespace quorate::models::consul {

// All of it, or nothing. A check may name `service`, or a service that is there.
struct Register {
  Node node{};
  std::optional<Service> service{};
  std::vector<Check> checks{};
  bool skip_node_update = false;  // a node that is there stays as it is
  // Asked of the node's agent: it takes no right to the node, and checks that are there keep their status.
  bool by_agent = false;
  bool replace_checks = false;  // the other checks of `service` go
};
BOOST_DESCRIBE_STRUCT(Register, (), (node, service, checks, skip_node_update, by_agent, replace_checks))

struct Deregister {  // the service, else the check, else the node
  std::string node{};
  std::string service_id{};
  std::string check_id{};
};
BOOST_DESCRIBE_STRUCT(Deregister, (), (node, service_id, check_id))

struct UpdateCheck {
  std::string node{};
  std::string check_id{};
  Status status = Status::critical;
  std::string output{};
  bool probed = false;  // the agent ran it; else a client tells of a TTL check, whose time begins anew
};
BOOST_DESCRIBE_STRUCT(UpdateCheck, (), (node, check_id, status, output, probed))

// An agent tells who it is. It is alive then.
struct Join {
  Node node{};
  std::optional<Service> server{};  // its instance of `server_service`, if it holds a replica
  Duration ttl{};  // it has failed unless it joins again within this time; 0: others judge it
};
BOOST_DESCRIBE_STRUCT(Join, (), (node, server, ttl))

enum class Liveness : std::uint8_t { alive, failed, left };
struct NodeHealth {  // of a node that has joined; one that left goes with all that it has
  std::string node{};
  Liveness liveness = Liveness::alive;
  NodeId agent{};  // if given, the verdict does not hit another agent that has taken the name since
};
BOOST_DESCRIBE_STRUCT(NodeHealth, (), (node, liveness, agent))

enum class Verb : std::uint8_t {
  set,
  cas,
  get,
  erase,
  erase_cas,
  // Of keys only.
  lock,
  unlock,
  get_tree,
  erase_tree,
  check_index,
  check_session,
  check_not_exists,
  get_or_empty,
};

struct KeyOp {
  Verb verb = Verb::set;
  Entry entry{};  // index.modify is what a compare-and-set expects
};
BOOST_DESCRIBE_STRUCT(KeyOp, (), (verb, entry))

struct CatalogOp {
  Verb verb = Verb::set;
  std::string node{};  // of a service or a check
  std::variant<Node, Service, Check> record{};
};
BOOST_DESCRIBE_STRUCT(CatalogOp, (), (verb, node, record))

struct Txn {
  std::vector<std::variant<KeyOp, CatalogOp>> ops{};
};
BOOST_DESCRIBE_STRUCT(Txn, (), (ops))

struct CreateSession {
  Session session{};  // the proposer draws its id
};
BOOST_DESCRIBE_STRUCT(CreateSession, (), (session))

struct RenewSession {
  std::string id{};
};
BOOST_DESCRIBE_STRUCT(RenewSession, (), (id))

struct SetQuery {
  Query query{};
  bool create = false;
};
BOOST_DESCRIBE_STRUCT(SetQuery, (), (query, create))

struct SetPolicy {
  Policy policy{};
  bool create = false;
};
BOOST_DESCRIBE_STRUCT(SetPolicy, (), (policy, create))

struct SetToken {
  enum class How : std::uint8_t {
    create,
    update,
    clone,      // of `original`
    bootstrap,  // the first management token; it works once
    initial,    // a management token from a server's configuration; nothing happens if it is there
  };
  Token token{};
  How how = How::create;
  std::string original{};
};
BOOST_DESCRIBE_STRUCT(SetToken, (), (token, how, original))

struct Remove {
  enum class What : std::uint8_t { session, query, policy, token };
  What what = What::session;
  std::string id{};
};
BOOST_DESCRIBE_STRUCT(Remove, (), (what, id))

using Operation = std::variant<Tick, Register, Deregister, UpdateCheck, Join, NodeHealth, KeyOp, Txn,
                               CreateSession, RenewSession, SetQuery, SetPolicy, SetToken, Remove>;

// The model checks the rights, since they depend on the state that the command meets.
struct Command {
  Operation operation{};
  std::optional<Caller> caller{};  // none: the server itself, or ACLs are off
};
BOOST_DESCRIBE_STRUCT(Command, (), (operation, caller))

enum class Fault : std::uint8_t { none, refused, malformed, denied, not_found };

struct PlacedCheck {  // with what answers tell of its node and its service
  Check check{};
  std::string node{};
  std::string service_name{};
  Names service_tags{};
};
BOOST_DESCRIBE_STRUCT(PlacedCheck, (), (check, node, service_name, service_tags))

using Record = std::variant<Entry, Node, Service, PlacedCheck, Session, Policy, Token>;

struct OpError {
  std::uint32_t op = 0;
  std::string what{};
};
BOOST_DESCRIBE_STRUCT(OpError, (), (op, what))

struct Result {
  Fault fault = Fault::none;      // with one, nothing has changed
  std::string why{};              // in Consul's words where clients read them
  bool done = true;               // false: a condition did not hold, or there was nothing to deregister
  std::vector<Record> records{};  // of a transaction, or the session, policy or token
  std::vector<OpError> errors{};  // of a transaction; with any, nothing has changed
  std::uint64_t index = 0;        // of the state after it
};
BOOST_DESCRIBE_STRUCT(Result, (), (fault, why, done, records, errors, index))

[[nodiscard]] Bytes encode(const Command& command);
[[nodiscard]] std::optional<Command> decode_command(const Bytes& command);
[[nodiscard]] Result decode_result(const Bytes& result);

}  // namespace quorate::models::consul
