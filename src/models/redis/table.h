// The commands that the model executes. The port checks a command against its line before it is logged.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "models/redis/reply.h"
#include "models/redis/words.h"

namespace quorate::models {
template <class T>
class Stepwise;
}

namespace quorate::models::redis {

struct Call;

namespace flag {
inline constexpr unsigned reads = 1U;
inline constexpr unsigned writes = 2U;
inline constexpr unsigned grows = 4U;  // refused when the quota is reached
inline constexpr unsigned slow = 8U;   // a read that may cost more than its answer: kept out of the log
}  // namespace flag

// What COMMAND tells.
struct Signature {
  std::string_view name;
  int arity = 0;  // words, with the name; negative: at least so many
  unsigned flags = 0;
  int first_key = 0;
  int last_key = 0;  // -1: the last word
  int key_step = 0;

  [[nodiscard]] constexpr bool has(unsigned flag) const { return (flags & flag) != 0; }
  [[nodiscard]] constexpr bool takes(std::size_t words) const {
    return arity >= 0 ? words == static_cast<std::size_t>(arity) : words >= static_cast<std::size_t>(-arity);
  }
};

// One of the three is set.
struct Handler {
  constexpr Handler(void (*its)(Words, Reply&)) : stateless(its) {}
  constexpr Handler(void (*its)(Call&)) : at_once(its) {}
  constexpr Handler(Stepwise<bool> (*its)(Call&)) : in_steps(its) {}

  void (*stateless)(Words, Reply&) = nullptr;
  void (*at_once)(Call&) = nullptr;
  Stepwise<bool> (*in_steps)(Call&) = nullptr;
};

struct Spec : Signature {
  Handler handler;
};

[[nodiscard]] std::span<const Spec> specs();
[[nodiscard]] const Spec* find_spec(std::string_view name);  // in any case; null: there is none

}  // namespace quorate::models::redis
