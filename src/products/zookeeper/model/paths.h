// Paths of nodes: what is one, and what lies above it.
#pragma once

#include <string>
#include <string_view>

namespace quorate::models::znode {

inline constexpr std::string_view root_path = "/";
inline constexpr std::string_view system_path = "/zookeeper";
inline constexpr std::string_view quota_path = "/zookeeper/quota";
inline constexpr std::string_view config_path = "/zookeeper/config";

// Whether a node may have it: absolute, without empty, `.` and `..` parts, of characters that can be shown.
// Bytes that are no UTF-8 are none, nor are those beyond the first 65,536 characters, as in ZooKeeper.
[[nodiscard]] bool is_path(std::string_view path);

// Up to the last slash, which must be there; "/" for what is below the root.
[[nodiscard]] std::string_view parent_of(std::string_view path);
[[nodiscard]] std::string_view name_of(std::string_view path);  // behind the last slash
[[nodiscard]] std::string child_path(std::string_view parent, std::string_view name);

// Those that are there from the beginning, for good.
[[nodiscard]] bool is_system_path(std::string_view path);

// Clients of old name the root by nothing.
[[nodiscard]] inline std::string_view named(std::string_view path) { return path.empty() ? root_path : path; }

}  // namespace quorate::models::znode
