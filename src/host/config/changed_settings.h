// Gives a running keyspace other settings, whether `keyspace set` or a reloaded file asks for them. Only the
// fields of settings that can change are touched (declared_settings.h), so whatever the node has worked out
// at its start stays: its ports, its advertised addresses, and flags that no table can express.
#pragma once

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "config/config.h"

namespace quorate::server {

// Values by key, as an operator types them. An empty value gives the key its default.
using SettingChanges = std::map<std::string, std::string>;

// `text` is a keyspace's table, as TOML.
[[nodiscard]] std::expected<std::string, std::string> text_with(const std::string& text,
                                                                const SettingChanges& changes);
[[nodiscard]] std::expected<Keyspace, std::string> with_changes(const Keyspace& keyspace,
                                                                const SettingChanges& changes);
// `keyspace` with all those settings of `wanted` that can change while it runs.
[[nodiscard]] Keyspace with_live_settings(const Keyspace& keyspace, const Keyspace& wanted);

// The keys, with dots, whose values differ.
[[nodiscard]] std::vector<std::string> differing_keys(const Keyspace& one, const Keyspace& other);
// The same of two whole files, without their keyspaces. A text that is no TOML has no keys.
[[nodiscard]] std::vector<std::string> differing_node_keys(const std::string& one, const std::string& other);

// Puts FILE:LINE in front of an error that begins "keyspace 'NAME': ", if a TOML file has that keyspace. The
// line is that of the setting which the error mentions, or else that of the keyspace.
[[nodiscard]] std::string with_place(const std::string& error, const std::string& file);

}  // namespace quorate::server
