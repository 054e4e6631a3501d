// Strict serializability of transactions over several keys, by the cycles of their dependencies (Adya, "Weak
// Consistency", 1999; Kingsbury and Alvaro, "Elle", 2020). Each write has a value of its own and tells which
// value it replaced, so the order of each key's versions is known without a search.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

namespace quorate::check {

struct Transaction {
  using Key = std::uint32_t;
  using Value = std::uint64_t;  // 0: the key was never written
  struct Read {                 // of the state before the transaction
    Key key = 0;
    Value value = 0;
  };
  struct Write {  // at most one for a key
    Key key = 0;
    Value value = 0;
    std::optional<Value> replaced{};  // none: the client was not told
  };
  enum class End : std::uint8_t { committed, aborted, unknown };

  std::int64_t called = 0;
  std::int64_t returned = 0;  // of no meaning where the end is unknown
  End end = End::committed;
  std::vector<Read> reads{};
  std::vector<Write> writes{};
};

// Names an anomaly, with the positions of its transactions. It finds every one if each write tells what it
// replaced, and never one that is none.
[[nodiscard]] std::optional<std::string> strict_serializability_violation(
    std::span<const Transaction> history);

}  // namespace quorate::check
