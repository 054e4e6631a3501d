#include "zookeeper/takeover/past_tree.h"

#include <algorithm>
#include <utility>

#include "zookeeper/model/paths.h"
#include "zookeeper/model/tables.h"

namespace quorate::server::takeover::zookeeper {

namespace {

std::optional<std::string> owned(std::string_view data) {
  return data.data() == nullptr ? std::nullopt : std::optional<std::string>(data);
}

// Not is_path(): old releases allowed more characters, and flaw() must name such a node.
bool below_root(std::string_view path) { return path.starts_with('/') && path != root_path; }

}  // namespace

PastTree::PastTree() {
  for (const std::string_view path : {root_path, system_path, quota_path, config_path})
    put(path, {.data = "", .acl = StoredAcl(), .stat = {}});
  Node& config = *find(config_path);  // who may write it may change the ensemble
  config.acl = store_acl({{permission::read, {"world", "anyone"}}});
  config.stat.aversion = -1;
}

void PastTree::put(std::string_view path, Node node) {
  path = named(path);
  if (kind_of(node.stat.ephemeral_owner) == NodeKind::ephemeral)
    ephemerals_[node.stat.ephemeral_owner].emplace(path);
  nodes_.insert_or_assign(std::string(path), std::move(node));
}

PastTree::Node* PastTree::find(std::string_view path) {
  const auto node = nodes_.find(path);
  return node == nodes_.end() ? nullptr : &node->second;
}

bool PastTree::apply(const TxnHeader& header, std::string_view body) {
  switch (header.type) {
    case OpCode::create:
    case OpCode::create2:
    case OpCode::create_container:
    case OpCode::create_ttl: return create(header, body);
    case OpCode::delete_node:
    case OpCode::delete_container: {
      const auto txn = jute::decode<DeleteTxn>(body);
      if (txn) remove(txn->path, header.zxid);
      return txn.has_value();
    }
    case OpCode::set_data:
    case OpCode::reconfig: {
      const auto txn = jute::decode<SetDataTxn>(body);
      if (Node* node = txn ? find(txn->path) : nullptr; node != nullptr) {
        node->data = owned(txn->data);
        node->stat.version = txn->version;
        node->stat.mzxid = header.zxid;
        node->stat.mtime = header.time;
      }
      return txn.has_value();
    }
    case OpCode::set_acl: {
      const auto txn = jute::decode<SetAclTxn>(body);
      if (Node* node = txn ? find(txn->path) : nullptr; node != nullptr) {
        node->acl = store_acl(txn->acl);
        node->stat.aversion = txn->version;
      }
      return txn.has_value();
    }
    case OpCode::create_session: {
      const auto txn = jute::decode<CreateSessionTxn>(body);
      if (txn) sessions_[header.client] = txn->timeout;
      return txn.has_value();
    }
    case OpCode::close_session: end_session(header, body); return true;
    case OpCode::multi: return apply_parts(header, body);
    case OpCode::check:
    case OpCode::error: return true;
    default: return false;
  }
}

bool PastTree::create(const TxnHeader& header, std::string_view body) {
  if (header.type == OpCode::create_container) {
    const auto txn = jute::decode<CreateContainerTxn>(body);
    if (txn) add(header, {txn->path, txn->data, txn->acl, container_owner, txn->parent_cversion});
    return txn.has_value();
  }
  if (header.type == OpCode::create_ttl) {
    const auto txn = jute::decode<CreateTtlTxn>(body);
    if (txn) add(header, {txn->path, txn->data, txn->acl, ttl_owner(txn->ttl), txn->parent_cversion});
    return txn.has_value();
  }
  const auto owner = [&](bool ephemeral) { return ephemeral ? header.client : 0; };
  if (const auto txn = jute::decode<CreateTxn>(body)) {
    add(header, {txn->path, txn->data, txn->acl, owner(txn->ephemeral), txn->parent_cversion});
    return true;
  }
  const auto txn = jute::decode<CreateTxnOfOld>(body);
  if (txn) add(header, {txn->path, txn->data, txn->acl, owner(txn->ephemeral), -1});
  return txn.has_value();
}

void PastTree::add(const TxnHeader& header, const New& made) {
  if (!below_root(made.path)) return;
  const auto parent = nodes_.find(parent_of(made.path));
  if (parent == nodes_.end()) return;
  StoredStat& family = parent->second.stat;
  // The snapshot may know of later children already: its numbers never go back.
  const std::int32_t cversion = made.parent_cversion == -1 ? family.cversion + 1 : made.parent_cversion;
  const auto count = [&] {
    if (cversion <= family.cversion) return;
    family.cversion = cversion;
    family.pzxid = header.zxid;
  };
  if (const auto there = nodes_.find(made.path); there != nodes_.end()) {
    there->second.acl = store_acl(made.acl);
    if (header.type == OpCode::create) count();  // as in ZooKeeper, only then
    return;
  }
  count();
  put(made.path, {owned(made.data),
                  store_acl(made.acl),
                  {.czxid = header.zxid,
                   .mzxid = header.zxid,
                   .ctime = header.time,
                   .mtime = header.time,
                   .ephemeral_owner = made.owner,
                   .pzxid = header.zxid}});
}

void PastTree::remove(std::string_view path, std::int64_t zxid) {
  if (!below_root(path)) return;
  const auto parent = nodes_.find(parent_of(path));
  if (parent == nodes_.end()) return;
  parent->second.stat.pzxid = std::max(parent->second.stat.pzxid, zxid);
  const auto node = nodes_.find(path);
  if (node == nodes_.end()) return;
  // Children are those of a later node with this path. The log makes them again.
  forget(nodes_.lower_bound(node->first + '/'), nodes_.lower_bound(node->first + char{'/' + 1}));
  forget(node, std::next(node));
}

void PastTree::forget(Nodes::iterator first, Nodes::iterator last) {
  for (auto node = first; node != last; ++node) {
    const auto owned_too = ephemerals_.find(node->second.stat.ephemeral_owner);
    if (owned_too != ephemerals_.end()) owned_too->second.erase(node->first);
  }
  nodes_.erase(first, last);
}

void PastTree::end_session(const TxnHeader& header, std::string_view body) {
  sessions_.erase(header.client);
  if (const auto txn = jute::decode<CloseSessionTxn>(body)) {
    for (const std::string_view path : txn->paths) remove(path, header.zxid);
  }
  auto rest = ephemerals_.extract(header.client);
  if (rest.empty()) return;
  for (const std::string& path : rest.mapped()) remove(path, header.zxid);
}

// All parts, or none: one that failed is there as an error.
bool PastTree::apply_parts(const TxnHeader& header, std::string_view body) {
  const auto txn = jute::decode<MultiTxn>(body);
  if (!txn) return false;
  if (std::ranges::find(txn->parts, OpCode::error, &PartTxn::type) != txn->parts.end()) return true;
  return std::ranges::all_of(txn->parts, [&](const PartTxn& part) {
    TxnHeader own = header;
    own.type = part.type;
    return part.type != OpCode::multi && apply(own, part.data);
  });
}

std::optional<std::string> PastTree::flaw() const {
  for (const auto& [path, node] : nodes_) {
    if (!is_path(path)) return "the node " + path + " has a name that ZooKeeper 3.5 and later do not allow";
    if (!nodes_.contains(parent_of(path))) return "the node " + path + " has no parent";
  }
  return std::nullopt;
}

void PastTree::plant(Seed& seed, std::int64_t zxid) const {
  const std::vector<Acl> closed{{0, {"world", "anyone"}}};
  for (const auto& [path, node] : nodes_) {  // parents come before their children
    const StoredStat& stat = node.stat;
    seed.add({.path = path,
              .data = node.data ? std::string_view(*node.data) : std::string_view(),
              .acl = node.acl ? load_acl(*node.acl) : closed,
              .stat = {.czxid = stat.czxid,
                       .mzxid = stat.mzxid,
                       .ctime = stat.ctime,
                       .mtime = stat.mtime,
                       .version = stat.version,
                       .cversion = stat.cversion,
                       .aversion = stat.aversion,
                       .ephemeral_owner = stat.ephemeral_owner,
                       .pzxid = stat.pzxid}});
  }
  for (const auto& [id, timeout] : sessions_) seed.add_session(id, timeout);
  (void)seed.finish(std::max(zxid, highest_zxid()));
}

std::int64_t PastTree::highest_zxid() const {
  std::int64_t highest = 0;
  for (const auto& [path, node] : nodes_) {
    // A server sets the mzxid of its list of servers without a transaction.
    const std::int64_t modified = path == config_path ? 0 : node.stat.mzxid;
    highest = std::max({highest, node.stat.czxid, modified, node.stat.pzxid});
  }
  return highest;
}

}  // namespace quorate::server::takeover::zookeeper
