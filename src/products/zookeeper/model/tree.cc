#include "zookeeper/model/tree.h"

#include <utility>

#include "zookeeper/model/paths.h"

namespace quorate::models::znode {

Stat Tree::create(std::string_view path, std::optional<Bytes> data, StoredAcl acl, std::int64_t owner) {
  const std::string_view parent_path = parent_of(path);
  Draft::Item& parent = draft_.at(parent_path);
  if (!std::exchange(parent.node->parent, true)) parent.node_changed = true;
  parent.family.created = static_cast<std::int32_t>(static_cast<std::uint32_t>(parent.family.created) + 1);
  ++parent.family.children;
  parent.family.pzxid = now_.zxid;
  parent.family_changed = true;

  Draft::Item& item = draft_.at(path);
  item.node = Node{.czxid = now_.zxid,
                   .mzxid = now_.zxid,
                   .ctime = now_.time,
                   .mtime = now_.time,
                   .owner = owner,
                   .acl = std::move(acl),
                   .data = std::move(data)};
  if (kind_of(owner) == NodeKind::with_ttl) item.node->touched = now_.log_time;
  item.family = {.pzxid = now_.zxid};
  item.node_changed = item.family_changed = true;
  item.writes.note(characters(path) + item.node->size());

  if (const auto subject = quota_subject(path, limits_name); !subject.empty())
    limits_.insert_or_assign(std::string(subject), true);
  if (const auto subject = quota_subject(path, stats_name); !subject.empty()) count_all(subject);
  count(path, 1, static_cast<std::int64_t>(item.node->size()));
  tell(EventType::node_created, path, item.node->acl);
  tell(EventType::node_children_changed, parent_path, parent.node->acl);
  return stat_of(*item.node, item.family);
}

void Tree::remove(std::string_view path) {
  const std::string_view parent_path = parent_of(path);
  Draft::Item& parent = draft_.at(parent_path);
  --parent.family.children;
  parent.family.pzxid = now_.zxid;
  if (parent.family.children == 0) parent.family.emptied = now_.log_time;
  parent.family_changed = true;

  Draft::Item& item = draft_.at(path);
  const Node gone = *std::exchange(item.node, std::nullopt);
  item.node_changed = true;
  item.writes.note(characters(path));

  if (const auto subject = quota_subject(path, limits_name); !subject.empty())
    limits_.insert_or_assign(std::string(subject), false);
  count(path, -1, -static_cast<std::int64_t>(gone.size()));
  tell(EventType::node_deleted, path, gone.acl);
  tell(EventType::node_children_changed, parent_path, parent.node->acl);
}

Stat Tree::set_data(std::string_view path, std::optional<Bytes> data, std::int32_t version) {
  Draft::Item& item = draft_.at(path);
  const auto before = static_cast<std::int64_t>(item.node->size());
  item.node->data = std::move(data);
  item.node->version = version;
  item.node->mzxid = now_.zxid;
  item.node->mtime = now_.time;
  if (kind_of(item.node->owner) == NodeKind::with_ttl) item.node->touched = now_.log_time;
  item.node_changed = true;
  item.writes.note(characters(path) + item.node->size());
  count(path, 0, static_cast<std::int64_t>(item.node->size()) - before);
  tell(EventType::node_data_changed, path, item.node->acl);
  return stat_of(*item.node, item.family);
}

Stat Tree::set_acl(std::string_view path, StoredAcl acl, std::int32_t version) {
  Draft::Item& item = draft_.at(path);
  item.node->acl = std::move(acl);
  item.node->aversion = version;
  item.node_changed = true;
  return stat_of(*item.node, item.family);
}

void Tree::save(State& state, Quotas& quotas, storage::Transaction& txn) {
  if (namespaces_ != nullptr) draft_.count_writes(*namespaces_);
  draft_.save(state, txn);
  for (const auto& [subject, limited] : limits_) quotas.set(subject, limited);
}

void Tree::tell(EventType type, std::string_view path, const StoredAcl& acl) {
  if (changes_ != nullptr) changes_->push_back({now_.zxid, type, std::string(path), acl});
}

// The deepest path above a node, or its own, that has limits; empty if there is none.
std::string_view Tree::quota_of(std::string_view path) const {
  if (quotas_->empty() && limits_.empty()) return {};
  for (; path != root_path; path = parent_of(path)) {
    const auto changed = limits_.find(path);
    if (changed != limits_.end() ? changed->second : quotas_->contains(path)) return path;
  }
  return {};
}

// What is counted is no change of the node that shows it: neither its version nor its zxid tells of it.
void Tree::count(std::string_view path, std::int64_t nodes, std::int64_t bytes) {
  const std::string_view subject = quota_of(path);
  if (subject.empty() || (nodes == 0 && bytes == 0)) return;
  Draft::Item& stats = draft_.at(quota_node(subject, stats_name));
  if (!stats.node) return;
  auto text = QuotaText::parse(stats.node->data.value_or(Bytes()).view()).value_or(QuotaText());
  text.set("count", text.get("count") + nodes);
  text.set("bytes", text.get("bytes") + bytes);
  stats.node->data = Bytes::adopt(text.text());
  stats.node_changed = true;
}

void Tree::count_all(std::string_view subject) {
  std::int64_t nodes = 0;
  std::int64_t bytes = 0;
  draft_.each_below(subject, [&](std::string_view, const Node& node) {
    ++nodes;
    bytes += static_cast<std::int64_t>(node.size());
  });
  QuotaText text;
  text.set("count", nodes);
  text.set("bytes", bytes);
  Draft::Item& stats = draft_.at(quota_node(subject, stats_name));
  if (!stats.node) return;
  stats.node->data = Bytes::adopt(text.text());
  stats.node_changed = true;
}

bool Tree::exceeds_quota(std::string_view path, std::int64_t nodes, std::int64_t bytes) {
  const std::string_view subject = quota_of(path);
  if (subject.empty()) return false;
  const auto text_of = [&](std::string_view name) {
    const Draft::Item& item = draft_.at(quota_node(subject, name));
    return item.node ? QuotaText::parse(item.node->data.value_or(Bytes()).view()) : std::nullopt;
  };
  const auto limits = text_of(limits_name);
  const auto stats = text_of(stats_name);
  if (!limits || !stats) return false;
  const auto exceeds = [&](std::string_view limit, std::string_view counted, std::int64_t more) {
    const std::int64_t most = limits->get(limit);
    return most > -1 && more != 0 && stats->get(counted) + more > most;
  };
  const bool beyond = exceeds("countHardLimit", "count", nodes) || exceeds("byteHardLimit", "bytes", bytes);
  if (beyond && namespaces_ != nullptr) namespaces_->refused(path);
  return beyond;
}

}  // namespace quorate::models::znode
