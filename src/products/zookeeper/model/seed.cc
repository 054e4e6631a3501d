#include "zookeeper/model/seed.h"

#include <algorithm>
#include <utility>

#include "zookeeper/model/paths.h"
#include "zookeeper/model/tree.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::models::znode {

namespace {

constexpr unsigned counter_bits = 32;  // of a zxid, behind its epoch

void save_seed(Draft& draft, State& state, storage::Engine& engine) {
  storage::Transaction txn(engine);
  draft.save(state, txn);
}

}  // namespace

Seed::Seed(storage::Engine& engine) : engine_(&engine) {
  ZnodeModel::create()->open(engine);  // which plants what every tree has
  state_ = load_state(engine);
}

bool Seed::add(const SeedNode& node) {
  const std::string_view path = named(node.path);
  if (!is_path(path)) return false;
  Draft draft(*engine_);
  Draft::Item& item = draft.at(path);
  if (!item.node) {
    Draft::Item& parent = draft.at(parent_of(path));
    if (!parent.node) return false;
    if (!std::exchange(parent.node->parent, true)) parent.node_changed = true;
    ++parent.family.children;
    parent.family_changed = true;
  }
  const Stat& stat = node.stat;
  item.family.created = stat.cversion;
  item.family.pzxid = stat.pzxid;
  item.node = Node{.czxid = stat.czxid,
                   .mzxid = stat.mzxid,
                   .ctime = stat.ctime,
                   .mtime = stat.mtime,
                   .version = stat.version,
                   .aversion = stat.aversion,
                   .owner = stat.ephemeral_owner,
                   .parent = item.family != Family{.pzxid = stat.czxid},
                   .acl = node.acl.empty() ? StoredAcl() : store_acl(node.acl),
                   .data = {}};
  if (node.data.data() != nullptr) item.node->data = Bytes::copy(node.data);
  item.node_changed = item.family_changed = true;
  highest_ = std::max({highest_, stat.czxid, stat.mzxid, stat.pzxid});
  save_seed(draft, state_, *engine_);
  return true;
}

void Seed::add_session(std::int64_t id, std::int32_t timeout) {
  storage::Transaction txn(*engine_);
  sessions_.set(id, 0, std::max(timeout, 1), state_, txn);
}

bool Seed::finish(std::int64_t zxid) {
  std::vector<std::string> orphans;
  scan(*engine_, table::ephemerals, {}, [&](std::string_view key, std::string_view) {
    const bool known = sessions_.find(static_cast<std::int64_t>(number_of(key))) != nullptr;
    if (!known) orphans.emplace_back(path_behind_number(key));
    return true;
  });
  Quotas quotas;
  quotas.load(*engine_);
  Tree tree(*engine_, quotas, nullptr, {zxid, 0, {}});
  for (const std::string& subject : quotas.subjects()) tree.count_all(subject);
  for (const std::string& path : orphans) tree.remove(path);
  storage::Transaction txn(*engine_);
  tree.save(state_, quotas, txn);
  // A new epoch, as behind an election.
  state_.zxid = ((std::max(zxid, highest_) >> counter_bits) + 1) << counter_bits;
  save_state(state_, txn);
  return zxid >= highest_;
}

}  // namespace quorate::models::znode
