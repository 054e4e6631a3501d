// All possible keys, cut into runs of neighbours, with how many keys each run has where that is known.
//
// A treap (Seidel and Aragon 1996) whose nodes also hold the sums of their subtrees. A copy shares the nodes,
// and a change copies the shared ones on its path. So a copy costs nothing, and an old one stays as it was.
// All copies belong to one thread at a time.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "core/bytes.h"

namespace quorate::storage {

// No key is empty. As the end of a range, the empty string stands behind all keys.
inline bool lies_before(std::string_view key, std::string_view end) { return end.empty() || key < end; }

struct Run {
  Bytes begin;  // it ends where the next one begins
  std::optional<std::int64_t> keys;
};

// The front part of a range.
struct Stretch {
  std::string end;
  std::optional<std::int64_t> keys;  // none: they must be read
  bool uncounted = false;            // it lies in a run whose count is not known
  bool hole = false;                 // and it is all of that run
};

class Runs {
 public:
  Runs();  // one run, not counted

  void add(std::string_view key, std::int64_t keys);
  // As many whole counted runs as [from, end) begins with, or else its part in the run of `from`.
  [[nodiscard]] Stretch front(std::string_view from, std::string_view end) const;
  // These take the place of what is there, up to `end`. The rest of a run that they cut is not counted.
  void replace(std::span<const Run> runs, std::string_view end);
  // Joins neighbours, the shortest first, until the runs take no more memory than this.
  void shrink_to(std::size_t bytes);

  [[nodiscard]] std::size_t bytes() const;
  // How many keys a run must have so that all counted keys fit into that much memory.
  [[nodiscard]] std::int64_t keys_a_run(std::size_t bytes) const;

  struct Node;

 private:
  std::shared_ptr<Node> root_;
};

}  // namespace quorate::storage
