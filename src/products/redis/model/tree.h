// An ordered collection as a B+ tree whose nodes count their entries, so that an entry is found by its key or
// by its rank in logarithmic time. Lists, sorted sets and streams are built on it.
//
// The root is the body of the key's record, so a small collection is one row. The other nodes are rows of the
// table `members` under the record's id, and go to the trash with it. Empty nodes are erased, and sparse ones
// are not merged.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "redis/model/store.h"

namespace quorate::models::redis {

// An entry of a leaf, or the reference to a child with the first key and the number of entries below it.
struct Entry {
  std::string key;
  std::string value{};
  std::uint64_t child = 0;  // 0: this is an entry of a leaf
  std::uint64_t count = 1;
};
BOOST_DESCRIBE_STRUCT(Entry, (), (key, value, child, count))

class Tree {
 public:
  // `key` is absent, or has that type.
  Tree(Store& store, Key key, Type type);

  [[nodiscard]] const Key& key() const { return key_; }
  [[nodiscard]] Store& store() const { return *store_; }
  [[nodiscard]] std::uint64_t size() const;

  // By rank, which must be that of an entry. slice() and erase() take at least one entry, and stop at the end
  // of a leaf.
  [[nodiscard]] Entry at(std::uint64_t rank) { return std::move(slice(rank, 1, false).front()); }
  [[nodiscard]] std::vector<Entry> slice(std::uint64_t rank, std::uint64_t most, bool backwards);
  std::vector<Entry> erase(std::uint64_t rank, std::uint64_t most = 1);
  void replace(std::uint64_t rank, std::string_view value);
  void insert(std::uint64_t rank, std::string_view key, std::string_view value);  // also at size()

  // By key, where the keys are distinct and in order.
  [[nodiscard]] std::uint64_t rank_of(std::string_view key);  // the number of entries with a smaller one
  [[nodiscard]] std::optional<std::string> find(std::string_view key);
  void put(std::string_view key, std::string_view value);
  bool remove(std::string_view key);  // true: it was there

  // After changes. An empty tree removes its key.
  void save() { save(size()); }
  void save(std::uint64_t elements);  // as clients count them

 private:
  using Node = std::vector<Entry>;
  struct Cached {
    Node node{};
    std::optional<std::string> stored{};
    bool dirty = false;
  };
  struct Step {
    Node* node;
    std::size_t index;
  };
  using Path = std::vector<Step>;  // from the root to a leaf

  [[nodiscard]] Node& load(std::uint64_t number);
  [[nodiscard]] Path descend(std::uint64_t rank);
  [[nodiscard]] Entry adopt(Node node);
  void repair(const Path& path);
  void write_nodes();

  Store* store_;
  Key key_;
  Node root_;
  std::map<std::uint64_t, Cached> cache_;
};

// The entries with ranks from `first` up to but not including `end`. The tree must not change meanwhile.
class TreeWalk {
 public:
  TreeWalk(Tree& tree, std::uint64_t first, std::uint64_t end, bool backwards = false)
      : tree_(&tree), first_(first), end_(end), backwards_(backwards) {}

  [[nodiscard]] const Entry* next();  // null after the last

 private:
  Tree* tree_;
  std::uint64_t first_;
  std::uint64_t end_;
  bool backwards_;
  std::vector<Entry> slice_;
  std::size_t taken_ = 0;
};

// Ranks from `first` up to but not including `end`.
struct Ranks {
  std::uint64_t first = 0;
  std::uint64_t end = 0;

  [[nodiscard]] std::uint64_t size() const { return end > first ? end - first : 0; }
  // Between two of Redis's indexes, which include both ends and count from the back if they are negative.
  [[nodiscard]] static Ranks between(std::int64_t start, std::int64_t stop, std::uint64_t size);
};

}  // namespace quorate::models::redis
