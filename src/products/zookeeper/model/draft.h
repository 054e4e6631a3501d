// What one request does to the tree, before it is sure that all of it will be done: nodes are read from the
// engine once and changed here. save() writes them, with all that follows from them; without it nothing was.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/codec.h"
#include "zookeeper/model/namespaces.h"
#include "zookeeper/model/tables.h"

namespace quorate::models::znode {

class Draft {
 public:
  struct Item {
    std::optional<Node> node;  // none: it is not there
    Family family;
    // Whoever changes one of them says so.
    bool node_changed = false;
    bool family_changed = false;
    Tally writes;  // they count only if the draft is saved

   private:
    friend class Draft;
    Bytes node_row;  // as stored; empty: there is none
    Bytes family_row;
    std::int64_t owner = 0;
    std::size_t bytes = 0;
    std::optional<Duration> due;
  };

  explicit Draft(const storage::Reader& state) : state_(&state) {}

  Item& at(std::string_view path);  // stays where it is
  // All nodes from `path` downwards, in no particular order, with `visit(path, node)`.
  template <class Visit>
  void each_below(std::string_view path, Visit visit) const;

  void save(State& state, storage::Transaction& txn);
  void count_writes(Namespaces& namespaces) const {
    for (const auto& [path, item] : items_) namespaces.written(path, item.writes);
  }

 private:
  using Items = std::map<std::string, Item, std::less<>>;
  void save_node(const std::string& path, Item& item, State& state, storage::Transaction& txn);
  void save_family(const std::string& path, Item& item, State& state, storage::Transaction& txn);
  static void save_ends(const std::string& path, const Item& item, State& state, storage::Transaction& txn);
  static void save_child(const std::string& path, const Item& item, State& state, storage::Transaction& txn);

  const storage::Reader* state_;
  Items items_;
  std::string scratch_;
};

template <class Visit>
void Draft::each_below(std::string_view path, Visit visit) const {
  const std::string below = std::string(path) + '/';
  const auto stored = [&](std::string_view at, std::string_view row) {
    if (items_.find(at) != items_.end()) return true;
    if (const auto node = codec::decode<Node>(Bytes::copy(row))) visit(at, *node);
    return true;
  };
  std::string row;
  if (state_->get(table::nodes, path, row)) stored(path, row);
  scan(*state_, table::nodes, below, stored);
  for (const auto& [at, item] : items_) {
    if (item.node && (at == path || at.starts_with(below))) visit(std::string_view(at), *item.node);
  }
}

}  // namespace quorate::models::znode
