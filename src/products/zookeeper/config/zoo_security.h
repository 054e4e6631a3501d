// The settings of a zoo.cfg that decide who gets in. Each is honoured, or it stops the start.
#pragma once

#include <optional>
#include <string>

#include "config/config.h"
#include "zookeeper/config/zoo_properties.h"

namespace quorate::server {

enum class ZooPort { clients, servers };  // the keys below "ssl." and below "ssl.quorum."
// `asker`: the key that asks for TLS.
[[nodiscard]] tls::Settings read_zoo_tls(ZooProperties& properties, ZooPort port, const std::string& asker);
// Whether `key` asks for TLS beside plain text, and there is a key store below `prefix` for that.
[[nodiscard]] bool unifies(ZooProperties& properties, const std::string& key, const std::string& prefix);
// By sslQuorum and portUnification.
[[nodiscard]] std::optional<tls::Settings> read_quorum_tls(ZooProperties& properties);
// The AdminServer has the stores of the servers. Call it before read_quorum_tls(), which takes their keys.
[[nodiscard]] tls::Settings read_admin_tls(ZooProperties& properties, const std::string& asker);

// Logins and access lists. `config` already tells how the servers reach each other.
void read_zoo_access(ZooProperties& properties, Zookeeper& into);

// OpenSSL's name for one of Java's, such as "SHA-256".
[[nodiscard]] std::optional<std::string> digest_algorithm_named(const std::string& name);

}  // namespace quorate::server
