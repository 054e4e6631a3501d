// How much one read may be: so that no client keeps the others waiting, nor fills the memory.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quorate::models::etcd {

class Effort {
 public:
  // `passed`: bytes of the rows that are looked at, given or not.
  Effort(std::size_t rows, std::size_t bytes, std::size_t passed = SIZE_MAX)
      : rows_(rows), bytes_(bytes), passed_(passed) {}

  static constexpr std::size_t bytes_a_unit = 1024;  // that take as long to pass as one small row

  void look_at_row(std::size_t bytes) {
    look_at_rows(1);
    pass(bytes);
  }
  void look_at_rows(std::size_t rows) { rows_ < rows ? void(spent_ = true) : void(rows_ -= rows); }
  // Work that may differ from node to node. Commands have no bound on it.
  void pass(std::size_t bytes) { passed_ < bytes ? void(spent_ = true) : void(passed_ -= bytes); }
  void give(std::size_t bytes) { bytes_ < bytes ? void(spent_ = true) : void(bytes_ -= bytes); }
  [[nodiscard]] std::size_t bytes_left() const { return bytes_; }
  // More was wanted than there was: what was read is not the whole.
  [[nodiscard]] bool spent() const { return spent_; }

 private:
  std::size_t rows_;
  std::size_t bytes_;
  std::size_t passed_;
  bool spent_ = false;
};

}  // namespace quorate::models::etcd
