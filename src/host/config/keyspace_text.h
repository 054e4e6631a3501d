// A keyspace's settings as text, in which a pool brings them to its other nodes: the keys of [[keyspace]],
// without those that differ from node to node. Files are named by their paths, which must be the same on each
// machine.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "config/config.h"
#include "net/seeds.h"

namespace quorate::server {

// Of a keyspace that this node's configuration has.
[[nodiscard]] std::string text_of(const Keyspace& keyspace, const Config& node);

// Of a new keyspace. `given` are KEY=VALUE. Its time-outs and its TLS are those of `like`, unless given.
[[nodiscard]] std::expected<std::string, std::string> text_of(
    const std::vector<std::string>& given, const std::string& model, const Keyspace& like,
    const std::map<std::string, std::string>& first_users = {});

// The setting "tls=...", which gives a keyspace the TLS of `like`. Empty if that has none.
[[nodiscard]] std::string tls_setting_like(const Keyspace& like);
// A keyspace with TLS that a pool has told of gets this node's certificate for clients, if it has one.
void show_own_certificate(Keyspace& keyspace, const Config& node);

// For changed_settings.h: every setting that the keyspace runs with, and a text with one more KEY=VALUE.
[[nodiscard]] std::string whole_text_of(const Keyspace& keyspace);
[[nodiscard]] std::expected<std::string, std::string> with_setting(const std::string& text,
                                                                   const std::string& setting);

struct KeyspaceText {
  std::string name;
  std::string model;
  std::string protocol;
  std::uint16_t port = 0;
  std::string text;
};
// The keyspace as this node serves it. It listens nowhere if its first members listened on loopback alone,
// and this node's host is another.
[[nodiscard]] std::expected<Keyspace, std::string> keyspace_of(const KeyspaceText& told, const Config& node,
                                                               const std::vector<std::string>& protocols,
                                                               const std::vector<std::string>& models);

// The login of one keyspace guards the pool: the first of the file whose model is etcd's, or else Consul's,
// or else the first of any model. Null if the file has none. Where files differ, the pool's directory decides
// (server/pool/guard.h).
[[nodiscard]] const Keyspace* guard_in_file(const Config& node);
// Whether this node takes the pool's calls at that keyspace's port.
[[nodiscard]] bool runs_pool(const Keyspace& keyspace, const Config& node);
[[nodiscard]] bool says_runs_pool(const std::string& text);  // of a keyspace, as text_of() gives it

// Why a pool can not choose its members; empty if it can.
[[nodiscard]] std::string why_unmovable(const Keyspace& keyspace);

// Where this node serves a pool's keyspaces.
struct PoolHost {
  std::string listens;
  std::string advertised;
};
[[nodiscard]] PoolHost pool_host(const Config& node);
using net::is_loopback;
[[nodiscard]] bool is_node_name(const std::string& name);  // or that of a zone

// Returns the Keyspace::first_users that a text holds. Throws std::runtime_error if the text is not TOML.
[[nodiscard]] std::map<std::string, std::string> first_users_in(const std::string& text);

}  // namespace quorate::server
