// All memory of one Lua state. Lua hashes tables and functions by the lower 32 bits of their addresses, so
// the order of `pairs` depends on where they lie. An arena begins at a multiple of 4 GiB, and places each
// block by the sequence of requests alone. So those bits are equal at all replicas, and so is the moment when
// it is full.
#pragma once

#include <array>
#include <cstddef>
#include <string>

namespace quorate::script {

class Arena {
 public:
  static constexpr std::size_t capacity = 256U << 20U;

  Arena();  // throws std::bad_alloc if the process has no address space left
  ~Arena();
  Arena(const Arena&) = delete;
  Arena& operator=(const Arena&) = delete;

  // As realloc, but the caller knows the old size. Null: the new size is 0, or the arena is full.
  [[nodiscard]] void* resize(void* block, std::size_t old_size, std::size_t new_size);

  // Copying a few kilobytes back is much faster than making a new Lua state, and leaves nothing of a script.
  void remember();
  void restore();

 private:
  struct Books {
    std::size_t used = 0;
    std::array<void*, 128> free{};  // a list for each class of sizes
  };

  char* memory_;
  Books books_;
  Books remembered_books_;
  std::string remembered_;
};

}  // namespace quorate::script
