// Asks the processor for memory that is read soon. The rows of a large state are far apart, and waiting for
// them one by one takes longer than the work on them.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string_view>

namespace quorate::storage {

// Always inlined: g++ takes a function that only prefetches for one without effect, and drops its calls.
[[gnu::always_inline]] inline void prefetch_text(std::string_view text) {
  constexpr std::size_t line = 64;
  constexpr std::size_t most = 8 * line;  // the processor follows a longer text by itself
  if (text.empty()) return;
  const std::size_t size = std::min(text.size(), most);
  for (std::size_t at = 0; at < size; at += line) __builtin_prefetch(&text[at]);
  __builtin_prefetch(&text[size - 1]);
}

}  // namespace quorate::storage
