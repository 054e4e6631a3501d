#include "zookeeper/model/draft.h"

#include <utility>

#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

namespace {

Bytes stored_row(const storage::Reader& state, storage::Table table, std::string_view path) {
  std::string row;
  return state.get(table, path, row) ? Bytes::adopt(std::move(row)) : Bytes();
}

std::uint64_t when(Duration log_time) { return static_cast<std::uint64_t>(log_time.count()); }

}  // namespace

Draft::Item& Draft::at(std::string_view path) {
  if (const auto known = items_.find(path); known != items_.end()) return known->second;
  Item& item = items_.emplace(path, Item()).first->second;
  item.node_row = stored_row(*state_, table::nodes, path);
  if (item.node_row.empty()) return item;
  auto node = codec::decode<Node>(item.node_row);
  if (!node) return item;
  item.node = std::move(*node);
  item.owner = item.node->owner;
  item.bytes = path.size() + item.node->size();
  item.family.pzxid = item.node->czxid;
  if (item.node->parent) item.family_row = stored_row(*state_, table::families, path);
  if (!item.family_row.empty()) item.family = codec::decode<Family>(item.family_row).value_or(item.family);
  item.due = due_of(*item.node, item.family);
  return item;
}

void Draft::save(State& state, storage::Transaction& txn) {
  for (auto& [path, item] : items_) {
    if (!item.node_changed && !item.family_changed) continue;
    save_ends(path, item, state, txn);
    if (item.node_changed) save_node(path, item, state, txn);
    if (item.family_changed || !item.node) save_family(path, item, state, txn);
  }
}

void Draft::save_node(const std::string& path, Item& item, State& state, storage::Transaction& txn) {
  if (item.node.has_value() == item.node_row.empty()) save_child(path, item, state, txn);
  if (!item.node_row.empty()) state.rows.remove(element(scratch_, kind::node, path, item.node_row.view()));
  state.data_bytes -= item.bytes;
  if (!item.node) return txn.erase(table::nodes, path);
  const Bytes row = codec::encode(*item.node);
  state.rows.add(element(scratch_, kind::node, path, row.view()));
  state.data_bytes += path.size() + item.node->size();
  txn.put(table::nodes, path, row);
}

// Whether it is among its parent's children.
void Draft::save_child(const std::string& path, const Item& item, State& state, storage::Transaction& txn) {
  const std::string child = child_key(parent_of(path), name_of(path));
  if (item.node) {
    ++state.nodes;
    if (path != root_path) txn.put(table::children, child, Bytes());
  } else {
    --state.nodes;
    txn.erase(table::children, child);
  }
}

void Draft::save_family(const std::string& path, Item& item, State& state, storage::Transaction& txn) {
  if (!item.family_row.empty())
    state.rows.remove(element(scratch_, kind::family, path, item.family_row.view()));
  if (!item.node || !item.node->parent) {
    if (!item.family_row.empty()) txn.erase(table::families, path);
    return;
  }
  const Bytes row = codec::encode(item.family);
  state.rows.add(element(scratch_, kind::family, path, row.view()));
  txn.put(table::families, path, row);
}

// The rows that tell when it ends: with whose session, or at what time.
void Draft::save_ends(const std::string& path, const Item& item, State& state, storage::Transaction& txn) {
  const std::int64_t owner = item.node ? item.node->owner : 0;
  if (owner != item.owner && kind_of(item.owner) == NodeKind::ephemeral) {
    txn.erase(table::ephemerals, number_key(static_cast<std::uint64_t>(item.owner), path));
    --state.ephemerals;
  }
  if (owner != item.owner && kind_of(owner) == NodeKind::ephemeral) {
    txn.put(table::ephemerals, number_key(static_cast<std::uint64_t>(owner), path), Bytes());
    ++state.ephemerals;
  }
  const auto due = item.node ? due_of(*item.node, item.family) : std::nullopt;
  if (due == item.due) return;
  if (item.due) txn.erase(table::due, number_key(when(*item.due), path)), --state.due;
  if (due) txn.put(table::due, number_key(when(*due), path), Bytes()), ++state.due;
}

}  // namespace quorate::models::znode
