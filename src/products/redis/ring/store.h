// The rows of one member, with a Merkle tree over them and a list of what will fall due. A row of a range
// that the member does not hold is a hint. Only the tree is kept in memory: half a MiB.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "redis/ring/parts.h"
#include "redis/ring/ring.h"
#include "storage/engine.h"

namespace quorate::eventual {

namespace table {
inline constexpr storage::Table rows{1};
inline constexpr storage::Table leaves{2};
inline constexpr storage::Table chores{3};
inline constexpr storage::Table meta{4};
inline constexpr storage::Table parts{5};
}  // namespace table

// Each node of the tree has 16 children, and the sum of the hashes of all rows below it. So a write changes
// it without reading another row.
inline constexpr std::uint32_t tree_fanout = 16;
inline constexpr std::uint32_t range_level = 2;
inline constexpr std::uint32_t leaf_level = 4;
inline constexpr std::uint32_t leaf_count = 65'536;
[[nodiscard]] inline std::string first_key_of_leaf(std::uint64_t leaf) { return key_at(leaf << 32U); }
[[nodiscard]] inline std::uint32_t leaf_of(std::string_view key) {
  return static_cast<std::uint32_t>(place_of(key) >> 32U);
}

[[nodiscard]] std::uint64_t hash_of(std::string_view key, std::string_view row);  // 0 if the row is empty

struct Totals {
  std::uint64_t rows = 0;
  std::uint64_t bytes = 0;
  std::uint64_t graves = 0;  // rows that have only tombstones
  std::uint64_t writer = 0;  // this store's name in cells
};
BOOST_DESCRIBE_STRUCT(Totals, (), (rows, bytes, graves, writer))

enum class Chore : std::uint8_t {
  tombstones,  // due at a round
  expiry,      // due at a Unix time in milliseconds
  parts,       // the tombstones of one part
};

struct Excerpt {
  Bytes row{};
  std::optional<Part> witness{};  // a further part, with a live member. Nothing: the row has the whole value
  Bytes stored{};                 // the key's own row; it changes with any part
};

class Store {
 public:
  using Write = std::function<void(storage::Batch)>;  // into `state`
  // A state that has no writer yet takes this one. So a lost disk never speaks for its earlier self.
  Store(const storage::Reader& state, Write write, std::uint64_t new_writer);

  [[nodiscard]] Bytes get(std::string_view key) const { return excerpt(key, std::nullopt).row; }  // or empty
  [[nodiscard]] Excerpt excerpt(std::string_view key, const std::optional<Parts>& parts) const;   // none: all
  [[nodiscard]] Bytes stored(std::string_view key) const { return read(table::rows, changed_, key); }
  // For anti-entropy: the hashes of a stored row's parts, and a value without the parts that another has.
  void add_hashes(std::string_view key, std::string_view row, std::vector<std::uint64_t>& to) const;
  [[nodiscard]] Bytes get_without(std::string_view key, const std::set<std::uint64_t>& hashes) const;

  // Gives the row as it is afterwards, with at least the parts that `other` has.
  Bytes merge(std::string_view key, const Value& other, Round now);
  void subtract(std::string_view key, const Value& known);
  void update(std::string_view key, const std::function<void(Value&)>& change);  // of the whole value
  bool collect(Round now, std::size_t most);  // tombstones that are due; false: there were none

  // Changes are collected, and become one batch here.
  [[nodiscard]] bool dirty() const { return dirty_; }
  void commit();

  [[nodiscard]] std::unique_ptr<storage::Cursor> cursor();  // over stored rows, until the next change
  [[nodiscard]] std::uint64_t sum(std::uint32_t level, std::uint32_t index) const;  // from range_level on
  [[nodiscard]] const Totals& totals() const { return totals_; }
  // Whether the keys that clients can see take `quota` bytes or more. Tombstones and expired keys do not
  // count, since they can not be collected while a member is away.
  [[nodiscard]] bool reaches(std::uint64_t quota, std::int64_t unix_ms);
  [[nodiscard]] Round last_change() const { return last_change_; }  // of any row, since it was opened

  // No chore of this kind is due earlier. UINT64_MAX: there is none.
  [[nodiscard]] std::uint64_t next_due(Chore chore) const {
    return next_due_[static_cast<std::size_t>(chore)];
  }
  [[nodiscard]] std::vector<std::string> due(Chore chore, std::uint64_t upto, std::size_t most);  // keys

 private:
  using Rows = std::map<std::string, Bytes, std::less<>>;
  struct Loaded;
  struct Due;
  struct RowFacts;
  // What the chores of one kind will free. It is counted only once a quota is reached, in the order of the
  // chores' rows, and from then on follows every change of a row that was counted.
  struct Garbage {
    std::string counted_below;  // a key of the table `chores`
    std::uint64_t bytes = 0;
  };
  [[nodiscard]] static RowFacts facts_of(std::string_view key, const Bytes& row,
                                         const std::optional<Head>& head, const Value& value);
  void count_garbage(Chore chore, const std::string& below);
  [[nodiscard]] Bytes read(storage::Table table, const Rows& changed, std::string_view key) const;
  void load(Loaded& it, const std::optional<Parts>& parts) const;
  Bytes rewrite(std::string_view key, const std::optional<Parts>& parts,
                const std::function<void(Value&)>& change);
  [[nodiscard]] std::optional<Head> write_parts(Loaded& it);
  void move_chore(Chore chore, std::string_view key, const Due& from, const Due& to);
  void account(std::string_view key, const Bytes& row, std::uint64_t sign);

  const storage::Reader* state_;
  Write write_;
  Rows changed_;
  Rows changed_parts_;
  std::set<std::uint32_t> changed_leaves_;
  storage::Batch batch_;
  bool dirty_ = false;
  std::vector<std::uint64_t> leaves_;
  std::array<std::uint64_t, range_count> ranges_{};
  Totals totals_;
  Round last_change_ = 0;
  std::array<std::uint64_t, 3> next_due_{};  // by Chore
  std::array<Garbage, 3> garbage_;           // likewise
};

}  // namespace quorate::eventual
