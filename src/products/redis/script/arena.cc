#include "redis/script/arena.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <cstring>
#include <new>

#include <sys/mman.h>

namespace quorate::script {
namespace {

constexpr std::size_t arena_alignment = std::size_t{1} << 32U;
constexpr std::size_t resident_bytes = 1U << 20U;  // the rest goes back to the system after a script

// Steps of 16 bytes up to 256, and then four steps for each doubling.
struct SizeClass {
  explicit SizeClass(std::size_t size) {
    const std::size_t shift =
        std::max<std::size_t>(static_cast<std::size_t>(std::bit_width(size - 1)), 7) - 3;
    const std::size_t steps = ((size - 1) >> (size <= 256 ? 4 : shift)) + 1;
    index = size <= 256 ? steps : 4 * shift + steps - 12;
    bytes = steps << (size <= 256 ? 4 : shift);
  }
  std::size_t index;
  std::size_t bytes;
};

char* map_aligned() {
  const std::size_t reserved = arena_alignment + Arena::capacity;
  void* mapped = ::mmap(nullptr, reserved, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
  if (mapped == MAP_FAILED) throw std::bad_alloc();
  const std::size_t skipped = (0 - reinterpret_cast<std::uintptr_t>(mapped)) % arena_alignment;
  char* memory = static_cast<char*>(mapped) + skipped;
  if (skipped != 0) ::munmap(mapped, skipped);
  ::munmap(memory + Arena::capacity, arena_alignment - skipped);
  if (::mprotect(memory, Arena::capacity, PROT_READ | PROT_WRITE) != 0) throw std::bad_alloc();
  return memory;
}

}  // namespace

Arena::Arena() : memory_(map_aligned()) {}
Arena::~Arena() { ::munmap(memory_, capacity); }

void* Arena::resize(void* block, std::size_t old_size, std::size_t new_size) {
  if (new_size > capacity) return nullptr;
  void* fresh = nullptr;
  if (new_size != 0) {
    const SizeClass wanted(new_size);
    if (block != nullptr && SizeClass(old_size).index == wanted.index) return block;
    if (void*& first = books_.free[wanted.index]; first != nullptr) {
      fresh = first;
      std::memcpy(static_cast<void*>(&first), fresh, sizeof first);
    } else {
      if (wanted.bytes > capacity - books_.used) return nullptr;
      fresh = memory_ + books_.used;
      books_.used += wanted.bytes;
    }
  }
  if (block == nullptr) return fresh;
  if (fresh != nullptr) std::memcpy(fresh, block, std::min(old_size, new_size));
  void*& first = books_.free[SizeClass(old_size).index];
  std::memcpy(block, static_cast<const void*>(&first), sizeof first);
  first = block;
  return fresh;
}

void Arena::remember() {
  remembered_books_ = books_;
  remembered_.assign(memory_, books_.used);
}

void Arena::restore() {
  if (books_.used > resident_bytes)
    ::madvise(memory_ + resident_bytes, books_.used - resident_bytes, MADV_DONTNEED);
  books_ = remembered_books_;
  std::ranges::copy(remembered_, memory_);
}

}  // namespace quorate::script
