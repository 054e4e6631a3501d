// A hash of a whole state that follows each change at a fixed cost: LtHash with 1,024 lanes of 16 bits (Lewi,
// Kim, Maykov, Weis, "Securing Update Propagation with Homomorphic Hashing", 2019). Unlike SetHash it holds
// against whoever chooses the rows.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/bytes.h"

namespace quorate::ledger {

class StateSum {
 public:
  static constexpr std::size_t proof_size = 40;

  // An empty value is no row.
  void add(std::string_view key, std::string_view value) { count(key, value, 1); }
  void remove(std::string_view key, std::string_view value) { count(key, value, -1); }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // of all keys and values

  // What a report holds: a hash of the sum and of the row of its block, and the size of the state.
  [[nodiscard]] Bytes proof(std::string_view block) const;
  [[nodiscard]] static std::uint64_t bytes_in(const Bytes& proof);

  [[nodiscard]] std::string row() const;
  [[nodiscard]] static StateSum of_row(std::string_view row);

 private:
  void count(std::string_view key, std::string_view value, int times);

  std::array<std::uint16_t, 1024> lanes_{};
  std::uint64_t bytes_ = 0;
};

}  // namespace quorate::ledger
