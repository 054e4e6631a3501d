// How many faults a keyspace bears, in words for those who lower that number.
#pragma once

#include <cstddef>
#include <string>

namespace quorate::server {

struct Tolerance {
  bool byzantine = false;  // the protocol's kind
  std::size_t voters = 0;
  friend bool operator==(const Tolerance&, const Tolerance&) = default;
};

// Empty unless a Byzantine protocol has too few voters to bear any fault, or a change of protocol takes
// tolerance away. Without a change, `before` is `after`.
[[nodiscard]] std::string tolerance_warning(Tolerance before, Tolerance after);

}  // namespace quorate::server
