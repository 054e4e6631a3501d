// What the state holds, in Consul's words. These structs are also the rows on disk: add fields at the end.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "core/time.h"

namespace quorate::models::consul {

using Meta = std::map<std::string, std::string>;
using Names = std::vector<std::string>;

// Names of nodes, services, tags and queries match in any case of ASCII letters. Ids and keys do not.
[[nodiscard]] std::string lower(std::string_view name);
[[nodiscard]] bool same_name(std::string_view a, std::string_view b);
[[nodiscard]] bool holds(const Meta& meta, const Meta& wanted);  // every pair of `wanted`

inline constexpr std::string_view serf_health = "serfHealth";  // the check that tells whether a node lives
inline constexpr std::string_view server_service = "consul";   // that every member of the keyspace offers
inline constexpr std::string_view node_maintenance = "_node_maintenance";
inline constexpr std::string_view service_maintenance = "_service_maintenance:";  // and the service's id

// The model sets these. A command's own are only read by compare-and-set.
struct Indexes {
  std::uint64_t create = 0;
  std::uint64_t modify = 0;
  friend bool operator==(const Indexes&, const Indexes&) = default;
};
BOOST_DESCRIBE_STRUCT(Indexes, (), (create, modify))

struct Node {
  std::string name{};
  std::string address{};  // an IP address or a host name
  std::string id{};       // a UUID, or empty
  Meta tagged_addresses{};
  Meta meta{};
  NodeId agent{};  // the Quorate node that it is; none: somebody registered it through the catalog
  Indexes index{};
  friend bool operator==(const Node&, const Node&) = default;
};
BOOST_DESCRIBE_STRUCT(Node, (), (name, address, id, tagged_addresses, meta, agent, index))

struct TaggedAddress {
  std::string address{};
  std::uint16_t port = 0;
  friend bool operator==(const TaggedAddress&, const TaggedAddress&) = default;
};
BOOST_DESCRIBE_STRUCT(TaggedAddress, (), (address, port))

struct Weights {
  std::uint32_t passing = 1;
  std::uint32_t warning = 1;
  friend bool operator==(const Weights&, const Weights&) = default;
};
BOOST_DESCRIBE_STRUCT(Weights, (), (passing, warning))

struct Service {
  std::string id{};  // unique on its node
  std::string name{};
  Names tags{};
  std::string address{};  // empty: that of the node
  std::uint16_t port = 0;
  Meta meta{};
  std::map<std::string, TaggedAddress> tagged_addresses{};
  Weights weights{};
  bool enable_tag_override = false;
  Indexes index{};
  bool from_file = false;  // it goes when its node starts without that definition
  friend bool operator==(const Service&, const Service&) = default;
  [[nodiscard]] bool has_tag(std::string_view tag) const;
};
BOOST_DESCRIBE_STRUCT(Service, (),
                      (id, name, tags, address, port, meta, tagged_addresses, weights, enable_tag_override,
                       index, from_file))

enum class Status : std::uint8_t { passing, warning, critical };  // a larger one is worse
[[nodiscard]] const char* to_string(Status status);
[[nodiscard]] std::optional<Status> status_named(std::string_view name);

// How a check finds its status. At most one of ttl, http, tcp and grpc is set.
struct Definition {
  Duration ttl{};  // the model lets it expire
  std::string http{};
  std::string method{};  // empty: GET
  std::map<std::string, Names> header{};
  std::string body{};
  bool disable_redirects = false;
  std::string tcp{};
  bool tcp_use_tls = false;
  std::string grpc{};  // host:port, or host:port/service
  bool grpc_use_tls = false;
  bool tls_skip_verify = false;
  std::string tls_server_name{};
  Duration interval{};
  Duration timeout{};  // 0: the usual one
  std::uint32_t success_before_passing = 0;
  std::uint32_t failures_before_warning = 0;
  std::uint32_t failures_before_critical = 0;
  std::uint32_t output_max_size = 0;             // 0: 4096
  Duration deregister_critical_service_after{};  // the model does that; 0: never
  friend bool operator==(const Definition&, const Definition&) = default;
  [[nodiscard]] bool probes() const { return !http.empty() || !tcp.empty() || !grpc.empty(); }
};
BOOST_DESCRIBE_STRUCT(Definition, (),
                      (ttl, http, method, header, body, disable_redirects, tcp, tcp_use_tls, grpc,
                       grpc_use_tls, tls_skip_verify, tls_server_name, interval, timeout,
                       success_before_passing, failures_before_warning, failures_before_critical,
                       output_max_size, deregister_critical_service_after))

struct Check {
  std::string id{};  // unique on its node
  std::string name{};
  Status status = Status::critical;
  std::string notes{};
  std::string output{};
  std::string service_id{};  // empty: a check of the node
  std::string type{};        // "ttl", "http", "tcp", "grpc", "maintenance", or empty
  Definition definition{};
  // It was registered at its node's agent, which runs it. Nobody runs a check that came through the catalog.
  bool by_agent = false;
  // New output with the same status waits here for some minutes, so that it wakes no watch.
  std::optional<std::string> held_output{};
  Indexes index{};
  bool from_file = false;  // as of a service
  friend bool operator==(const Check&, const Check&) = default;
  [[nodiscard]] const std::string& latest_output() const { return held_output ? *held_output : output; }
};
BOOST_DESCRIBE_STRUCT(Check, (),
                      (id, name, status, notes, output, service_id, type, definition, by_agent, held_output,
                       index, from_file))

struct Entry {  // of the key-value store
  std::string key{};
  Bytes value{};
  std::uint64_t flags = 0;
  std::string session{};  // that holds its lock
  std::uint64_t lock_index = 0;
  Indexes index{};
  friend bool operator==(const Entry&, const Entry&) = default;
};
BOOST_DESCRIBE_STRUCT(Entry, (), (key, value, flags, session, lock_index, index))

struct Session {
  std::string id{};
  std::string name{};
  std::string node{};
  Names node_checks{};  // it ends when one of these is critical or gone
  Names service_checks{};
  Duration lock_delay = 15s;
  bool deletes = false;    // its keys when it ends; else it releases them
  Duration ttl{};          // 0: none. It lasts twice as long, as in Consul.
  std::string ttl_text{};  // as the client wrote it
  Indexes index{};
};
BOOST_DESCRIBE_STRUCT(Session, (),
                      (id, name, node, node_checks, service_checks, lock_delay, deletes, ttl, ttl_text,
                       index))

struct Query {  // a prepared one
  std::string id{};
  std::string name{};
  std::string session{};  // with which it ends
  std::string token{};    // whose rights it runs with; empty: the caller's
  std::string service{};
  Names tags{};  // all must be there, and none of those that begin with '!'
  bool only_passing = false;
  Names ignore_check_ids{};
  std::string near{};  // a node, or "_agent": its instances come first
  Meta node_meta{};
  Meta service_meta{};
  std::uint32_t nearest_n = 0;  // of other datacenters; there are none
  Duration dns_ttl{};
  std::string dns_ttl_text{};  // empty: the server's usual TTL
  bool is_template = false;    // it serves every name that begins with its own
  std::string regexp{};
  bool remove_empty_tags = false;
  Indexes index{};
};
BOOST_DESCRIBE_STRUCT(Query, (),
                      (id, name, session, token, service, tags, only_passing, ignore_check_ids, near,
                       node_meta, service_meta, nearest_n, dns_ttl, dns_ttl_text, is_template, regexp,
                       remove_empty_tags, index))

enum class Resource : std::uint8_t { acl, agent, key, node, operator_, query, service, session };
enum class Access : std::uint8_t { read, list, write, deny };  // of two rules for one name the larger counts

struct Rule {
  Resource resource = Resource::key;
  std::string name{};
  bool prefix = false;
  Access access = Access::deny;
};
BOOST_DESCRIBE_STRUCT(Rule, (), (resource, name, prefix, access))

struct Policy {
  std::string id{};
  std::string name{};
  std::string description{};
  std::string text{};  // of its rules, as the client wrote it
  std::vector<Rule> rules{};
  Names datacenters{};  // where it counts; empty: everywhere
  Indexes index{};
};
BOOST_DESCRIBE_STRUCT(Policy, (), (id, name, description, text, rules, datacenters, index))

struct Identity {  // of a service or a node: a name that stands for the usual rules
  std::string name{};
  Names datacenters{};
};
BOOST_DESCRIBE_STRUCT(Identity, (), (name, datacenters))

struct Token {
  std::string accessor{};
  std::string secret{};
  std::string description{};
  Names policies{};  // their ids; a command may also give names
  std::vector<Identity> service_identities{};
  std::vector<Identity> node_identities{};
  bool local = false;
  Duration created{};  // since 1970, by the clock of the node that was asked
  Duration expires{};  // likewise; 0: never
  Indexes index{};
};
BOOST_DESCRIBE_STRUCT(Token, (),
                      (accessor, secret, description, policies, service_identities, node_identities, local,
                       created, expires, index))

inline constexpr std::string_view management_policy = "00000000-0000-0000-0000-000000000001";
inline constexpr std::string_view anonymous_accessor = "00000000-0000-0000-0000-000000000002";
inline constexpr std::string_view anonymous_secret = "anonymous";

}  // namespace quorate::models::consul
