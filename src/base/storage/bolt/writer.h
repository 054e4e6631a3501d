// Writes a bbolt file from its first byte to its last, in memory for a few pages. The first page tells where
// the last is: so all is written twice, the first time to nowhere.
//
//   const Plan plan = write(rows, nullptr);      // where everything comes to stand
//   write(rows, take, &plan);
//
// As in bbolt's own files, every page but a root leaf has at least two elements. bbolt panics when it merges
// pages below a branch with one child.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "storage/bolt/format.h"

namespace quorate::storage::bolt {

using Sink = std::function<void(std::string_view bytes)>;

struct Plan {
  std::uint64_t root = 0;
  std::uint64_t pages = 0;
};

// Takes buckets in the order of their names, and the pairs of each in the order of their keys.
// No name and no key may be empty.
class Writer {
 public:
  // `plan`: what finish() gave for the same pairs; null the first time.
  explicit Writer(Sink sink, const Plan* plan = nullptr);
  void bucket(std::string_view name);
  void put(std::string_view key, std::string_view value);
  Plan finish();

 private:
  struct Element {
    std::uint32_t flags = 0;
    std::uint32_t key_bytes = 0;
    std::uint32_t value_bytes = 0;
    std::uint64_t below = 0;  // the page that a branch points to
  };
  struct Level {  // of a tree: what is not written yet
    std::vector<Element> elements;
    std::string bytes;        // their keys and values
    std::size_t fitting = 0;  // so many of them make the next page
    bool wrote = false;       // a page
  };
  using Tree = std::vector<Level>;  // from the leaves up

  void add(Tree& tree, std::size_t height, Element element, std::string_view key, std::string_view value);
  void spill(Tree& tree, std::size_t height, std::size_t count);
  std::uint64_t write_page(Level& level, std::size_t count, Kind kind);
  std::uint64_t close(Tree& tree);
  void close_bucket();
  void write_head(const Plan* plan);

  Sink sink_;
  std::uint64_t next_page_ = 0;
  Tree buckets_;
  Tree pairs_;
  std::string name_;
  bool open_ = false;
};

}  // namespace quorate::storage::bolt
