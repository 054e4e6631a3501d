// A hash, or a set: a hash whose values are empty. A small one stands in its key's row, in the order in which
// it was filled. One that outgrows that gets a row for each member, and never goes back.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "redis/model/store.h"

namespace quorate::models::redis {

class Collection {
 public:
  // `key` is absent, or has that type.
  Collection(Store& store, Key key, Type type);

  [[nodiscard]] std::uint64_t size() const { return key_.record.size; }
  [[nodiscard]] bool small() const { return key_.record.id == 0; }
  [[nodiscard]] std::optional<std::string> get(std::string_view name) const;
  [[nodiscard]] Page page(std::uint64_t cursor, std::size_t count = 256) const;  // a small one is one page
  [[nodiscard]] Item any(Rng& rng) const;                                        // it must not be empty

  bool put(std::string_view name, std::string_view value);  // true: the name is new
  bool erase(std::string_view name);                        // true: it was there
  void save();                                              // after changes; an empty one is removed

 private:
  struct Found {
    std::size_t begin = 0;  // of its name and value in `packed_`
    std::size_t length = 0;
    std::string_view value;
  };
  [[nodiscard]] std::optional<Found> find(std::string_view name) const;
  void spread();

  Store* store_;
  Key key_;
  std::string packed_;  // of a small one
};

}  // namespace quorate::models::redis
