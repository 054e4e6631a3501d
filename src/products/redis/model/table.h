// The commands that the model executes. The port checks a command against its line before it is logged.
#pragma once

#include <cstdint>
#include <span>
#include <string_view>

#include "redis/model/reply.h"
#include "redis/model/words.h"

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
// Where values merge (src/products/redis/ring).
inline constexpr unsigned atomic = 1U << 8U;   // it means nothing unless all nodes agree on an order
inline constexpr unsigned assigns = 1U << 9U;  // a whole string
inline constexpr unsigned counts = 1U << 10U;  // it adds to a number
inline constexpr unsigned names = 1U << 11U;   // the members that it touches
inline constexpr unsigned lists = 1U << 12U;   // it needs all members
inline constexpr unsigned walks = 1U << 13U;   // through all keys
// Since release 0.4.
inline constexpr unsigned added = 1U << 14U;     // it needs a log, and the ability of that release
inline constexpr unsigned blocks = 1U << 15U;    // it may wait (blocking.h)
inline constexpr unsigned internal = 1U << 16U;  // only the port sends it, in place of a client's command
inline constexpr unsigned not_in_scripts = 1U << 17U;
inline constexpr unsigned may_write = 1U
                                      << 18U;  // with `writes`: it is logged, but COMMAND calls it no write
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
[[nodiscard]] const Spec* find_spec(std::string_view name);   // in any case; null: there is none
[[nodiscard]] bool needs_log(const Spec& spec, Words words);  // it is atomic, or an option makes it so

}  // namespace quorate::models::redis
