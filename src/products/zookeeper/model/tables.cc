#include "zookeeper/model/tables.h"

#include <utility>

#include "core/codec.h"
#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

std::string_view element(std::string& scratch, char kind, std::string_view key, std::string_view value) {
  scratch.assign(1, kind);
  scratch.append(key);
  scratch.push_back('\0');  // stands in no key of these tables but behind all else
  scratch.append(value);
  return scratch;
}

NodeKind kind_of(std::int64_t owner) {
  if (owner == 0) return NodeKind::persistent;
  if (owner == container_owner) return NodeKind::container;
  const auto bits = static_cast<std::uint64_t>(owner);
  constexpr std::uint64_t all_but_ttl = ~static_cast<std::uint64_t>(longest_ttl);
  return (bits & all_but_ttl) == 0xff00000000000000U ? NodeKind::with_ttl : NodeKind::ephemeral;
}

// Clients know a cversion that counts every change of the children: each creation and each deletion; and as
// owners only sessions.
Stat stat_of(const Node& node, const Family& family) {
  const auto children = static_cast<std::uint32_t>(family.children);
  return {.czxid = node.czxid,
          .mzxid = node.mzxid,
          .ctime = node.ctime,
          .mtime = node.mtime,
          .version = node.version,
          .cversion = static_cast<std::int32_t>(2 * static_cast<std::uint32_t>(family.created) - children),
          .aversion = node.aversion,
          .ephemeral_owner = kind_of(node.owner) == NodeKind::ephemeral ? node.owner : 0,
          .data_length = static_cast<std::int32_t>(node.size()),
          .num_children = static_cast<std::int32_t>(children),
          .pzxid = family.pzxid};
}

std::optional<Duration> due_of(const Node& node, const Family& family) {
  if (family.children != 0) return std::nullopt;
  switch (kind_of(node.owner)) {
    case NodeKind::with_ttl: return node.touched + std::chrono::milliseconds(node.owner & longest_ttl);
    case NodeKind::container:
      if (family.created == 0) return std::nullopt;
      return family.emptied + container_rest;
    default: return std::nullopt;
  }
}

State load_state(const storage::Reader& reader) {
  std::string row;
  if (!reader.get(table::meta, state_row, row)) return {};
  return codec::decode<State>(Bytes::adopt(std::move(row))).value_or(State{});
}

void save_state(const State& state, storage::Transaction& txn) {
  txn.put(table::meta, state_row, codec::encode(state));
}

std::string child_key(std::string_view parent, std::string_view name) {
  std::string key;
  key.reserve(parent.size() + 1 + name.size());
  key.append(parent);
  key.push_back('\0');
  key.append(name);
  return key;
}

std::string number_key(std::uint64_t number, std::string_view path) {
  std::string key(sizeof number, '\0');
  for (std::size_t i = sizeof number; i-- != 0; number >>= 8U) key[i] = static_cast<char>(number & 0xffU);
  key.append(path);
  return key;
}

std::uint64_t number_of(std::string_view key) {
  std::uint64_t number = 0;
  for (const char byte : key.substr(0, sizeof number))
    number = number << 8U | static_cast<unsigned char>(byte);
  return number;
}

std::string_view path_behind_number(std::string_view key) { return key.substr(sizeof(std::uint64_t)); }

std::string session_key(std::int64_t session) {
  return std::string(session_prefix).append(number_key(static_cast<std::uint64_t>(session)));
}

std::optional<Node> read_node(const storage::Reader& reader, std::string_view path) {
  std::string row;
  if (!reader.get(table::nodes, path, row)) return std::nullopt;
  auto node = codec::decode<Node>(Bytes::adopt(std::move(row)));
  if (!node) return std::nullopt;
  return std::move(*node);
}

Family read_family(const storage::Reader& reader, std::string_view path, const Node& node) {
  Family family{.pzxid = node.czxid};
  std::string row;
  if (!node.parent || !reader.get(table::families, path, row)) return family;
  return codec::decode<Family>(Bytes::adopt(std::move(row))).value_or(family);
}

}  // namespace quorate::models::znode
