#include "redis/model/tree.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/codec.h"

namespace quorate::models::redis {
namespace {

// All replicas must split alike, so these two are part of the format.
constexpr std::size_t most_node_entries = 64;
constexpr std::size_t most_node_bytes = 2048;
constexpr std::size_t most_cached_nodes = 64;

bool is_leaf(const std::vector<Entry>& node) { return node.empty() || node.front().child == 0; }

std::uint64_t entries_below(const std::vector<Entry>& node) {
  std::uint64_t count = 0;
  for (const Entry& entry : node) count += entry.count;
  return count;
}

bool is_overfull(const std::vector<Entry>& node) {
  std::size_t bytes = 0;
  for (const Entry& entry : node) bytes += entry.key.size() + entry.value.size();
  return node.size() > most_node_entries ||
         (bytes > most_node_bytes && node.size() >= (is_leaf(node) ? 2 : 4));
}

std::vector<Entry> take_entries(std::vector<Entry>& node, std::size_t from, std::size_t count) {
  const auto first = node.begin() + static_cast<std::ptrdiff_t>(from);
  const auto end = first + static_cast<std::ptrdiff_t>(count);
  std::vector<Entry> taken(std::make_move_iterator(first), std::make_move_iterator(end));
  node.erase(first, end);
  return taken;
}

std::vector<Entry> take_second_half(std::vector<Entry>& node) {
  return take_entries(node, node.size() / 2, node.size() - node.size() / 2);
}

std::string row_of_node(std::uint64_t id, std::uint64_t number) {
  return row_of(id, 'n' + big_endian(number));
}

// A node that is missing or does not decode stops the process. To go on would make this replica differ.
std::vector<Entry> node_in(const Bytes& row) { return codec::decode<std::vector<Entry>>(row).value(); }

}  // namespace

Tree::Tree(Store& store, Key key, Type type) : store_(&store), key_(std::move(key)) {
  key_.record.type = type;
  if (!key_.record.body.empty()) root_ = node_in(key_.record.body);
}

std::uint64_t Tree::size() const { return entries_below(root_); }

Tree::Node& Tree::load(std::uint64_t number) {
  const auto [at, fresh] = cache_.try_emplace(number);
  Cached& cached = at->second;
  if (fresh) {
    cached.stored = store_->get(table::members, row_of_node(key_.record.id, number));
    cached.node = node_in(Bytes::copy(cached.stored.value()));
  }
  return cached.node;
}

Tree::Path Tree::descend(std::uint64_t rank) {
  if (cache_.size() > most_cached_nodes) write_nodes();
  store_->spend(1);
  Path path;
  Node* node = &root_;
  while (!is_leaf(*node)) {
    std::size_t index = 0;
    for (; index + 1 < node->size() && rank >= (*node)[index].count; ++index) rank -= (*node)[index].count;
    path.push_back({node, index});
    node = &load((*node)[index].child);
  }
  path.push_back({node, rank});
  return path;
}

std::uint64_t Tree::rank_of(std::string_view key) {
  if (cache_.size() > most_cached_nodes) write_nodes();
  std::uint64_t rank = 0;
  for (const Node* node = &root_;;) {
    const auto after =
        std::ranges::partition_point(*node, [key](const Entry& each) { return each.key < key; });
    if (is_leaf(*node) || after == node->begin())
      return rank + static_cast<std::uint64_t>(after - node->begin());
    const auto last = std::prev(after);
    for (auto each = node->begin(); each != last; ++each) rank += each->count;
    node = &load(last->child);
  }
}

std::vector<Entry> Tree::slice(std::uint64_t rank, std::uint64_t most, bool backwards) {
  const auto [leaf, index] = descend(rank).back();
  const std::uint64_t count = std::min<std::uint64_t>(most, backwards ? index + 1 : leaf->size() - index);
  std::vector<Entry> entries;
  entries.reserve(count);
  for (std::size_t i = 0; i < count; ++i) entries.push_back((*leaf)[backwards ? index - i : index + i]);
  store_->spend(count / 8);
  return entries;
}

std::vector<Entry> Tree::erase(std::uint64_t rank, std::uint64_t most) {
  const Path path = descend(rank);
  const auto [leaf, index] = path.back();
  std::vector<Entry> erased = take_entries(*leaf, index, std::min<std::uint64_t>(most, leaf->size() - index));
  repair(path);
  return erased;
}

void Tree::replace(std::uint64_t rank, std::string_view value) {
  const Path path = descend(rank);
  (*path.back().node)[path.back().index].value = value;
  repair(path);
}

void Tree::insert(std::uint64_t rank, std::string_view key, std::string_view value) {
  const Path path = descend(rank);
  const auto [leaf, index] = path.back();
  leaf->insert(leaf->begin() + static_cast<std::ptrdiff_t>(index),
               Entry{std::string(key), std::string(value)});
  repair(path);
}

std::optional<std::string> Tree::find(std::string_view key) {
  const std::uint64_t rank = rank_of(key);
  if (rank == size()) return std::nullopt;
  const auto [leaf, index] = descend(rank).back();
  return (*leaf)[index].key == key ? std::optional((*leaf)[index].value) : std::nullopt;
}

void Tree::put(std::string_view key, std::string_view value) {
  const std::uint64_t rank = rank_of(key);
  rank != size() && at(rank).key == key ? replace(rank, value) : insert(rank, key, value);
}

bool Tree::remove(std::string_view key) {
  const std::uint64_t rank = rank_of(key);
  const bool found = rank != size() && at(rank).key == key;
  if (found) erase(rank);
  return found;
}

// Makes a row of a new node, and gives the entry that refers to it.
Entry Tree::adopt(Node node) {
  if (key_.record.id == 0) {
    key_.record.id = ++store_->state.last_id;
    store_->put(table::members, fence_of(key_.record.id), std::nullopt, {});
  }
  Entry reference{node.front().key, {}, ++store_->state.last_id, entries_below(node)};
  cache_[reference.child] = {std::move(node), std::nullopt, true};
  return reference;
}

// The leaf of `path` has changed. Its ancestors follow, and nodes are split or erased where they must be.
void Tree::repair(const Path& path) {
  for (std::size_t level = path.size() - 1; level != 0; --level) {
    Node& node = *path[level].node;
    Node& parent = *path[level - 1].node;
    const auto reference = parent.begin() + static_cast<std::ptrdiff_t>(path[level - 1].index);
    cache_.at(reference->child).dirty = true;
    if (node.empty()) {
      parent.erase(reference);
      continue;
    }
    Node second = is_overfull(node) ? take_second_half(node) : Node();
    reference->key = node.front().key;
    reference->count = entries_below(node);
    if (!second.empty()) parent.insert(reference + 1, adopt(std::move(second)));
  }
  if (is_overfull(root_)) {
    Node second = take_second_half(root_);
    Entry first = adopt(std::exchange(root_, {}));
    root_.push_back(std::move(first));
    root_.push_back(adopt(std::move(second)));
  }
  while (root_.size() == 1 && !is_leaf(root_)) {
    const std::uint64_t only = root_.front().child;
    root_ = std::exchange(load(only), {});
    cache_.at(only).dirty = true;
  }
}

void Tree::write_nodes() {
  for (const auto& [number, cached] : std::exchange(cache_, {})) {
    if (!cached.dirty) continue;
    const std::string row = row_of_node(key_.record.id, number);
    if (!cached.node.empty()) {
      store_->put(table::members, row, cached.stored, codec::encode(cached.node));
    } else if (cached.stored) {
      store_->erase(table::members, row, *cached.stored);
    }
  }
}

void Tree::save(std::uint64_t elements) {
  write_nodes();
  if (root_.empty()) return store_->remove(key_);
  key_.record.size = elements;
  key_.record.body = codec::encode(root_);
  store_->save(key_);
}

const Entry* TreeWalk::next() {
  if (taken_ == slice_.size()) {
    if (first_ >= end_) return nullptr;
    slice_ = tree_->slice(backwards_ ? end_ - 1 : first_, end_ - first_, backwards_);
    backwards_ ? end_ -= slice_.size() : first_ += slice_.size();
    taken_ = 0;
  }
  return &slice_[taken_++];
}

Ranks Ranks::between(std::int64_t start, std::int64_t stop, std::uint64_t size) {
  const auto count = static_cast<std::int64_t>(size);
  const std::int64_t first = start < 0 ? std::max<std::int64_t>(start + count, 0) : start;
  const std::int64_t last = std::min(stop < 0 ? stop + count : stop, count - 1);
  if (first > last) return {};
  return {static_cast<std::uint64_t>(first), static_cast<std::uint64_t>(last) + 1};
}

}  // namespace quorate::models::redis
