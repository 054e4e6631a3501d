// Commands that wait, such as BLPOP. The model never waits: the port sends an *attempt*, and sends another
// one when a key is signalled as ready. So an element is only ever taken for a client that was still
// connected a moment ago, and a change of leader costs nothing but an attempt.
//
// Clients of all nodes are served in the order of their first attempts. For that, each list and sorted set
// has a queue of tokens in the state, and an attempt leaves an element to the clients in front of it.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "redis/model/call.h"

namespace quorate::models::redis {

// A queue expires after so long, in case the nodes of its clients have died. Each attempt renews it.
inline constexpr Duration queue_lifetime = 60s;

// It is the first word of a request of the kind `blocking`. The command's words follow.
struct Attempt {
  enum class Kind : std::uint8_t {
    plain,
    overtaking,  // the clients in front have not taken their elements, and lose their places
    leaving,     // the client waits no more. The command is not executed
  };
  std::uint64_t token = 0;
  Kind kind = Kind::plain;
};

// The reply to an attempt that has found nothing. It is for the port, and not for the client.
struct Blocked {
  std::uint64_t timeout_ms = 0;  // 0: for ever
  bool deferred = false;         // there is an element, but another client is in front
  std::string command{};         // packed words for the next attempts; empty: the same
};

// One attempt while it is executed.
struct Waiter {
  Attempt attempt{};
  bool deferred = false;
  std::optional<Blocked> blocked{};
};

[[nodiscard]] Bytes words_of_attempt(const Attempt& attempt, std::string_view command);
[[nodiscard]] std::optional<Attempt> take_attempt(std::string_view& words);
[[nodiscard]] std::string reply_of(const Blocked& blocked);
[[nodiscard]] std::optional<Blocked> blocked_in(const Bytes& reply);  // nothing: it is for the client

// The keys that a command would wait for. None: it does not block, or is malformed.
[[nodiscard]] Words awaited_keys(std::string_view name, Words words);

// For handlers. Within a transaction or a script there is no waiter, and nothing blocks.
[[nodiscard]] std::optional<std::uint64_t> timeout_at(Call& call, std::size_t at);  // in ms, from seconds
[[nodiscard]] bool may_take(Call& call, std::string_view key, std::uint64_t elements);
void block(Call& call, std::uint64_t timeout_ms, std::string command = {});

// After an attempt: its client joins the queue of a key, or leaves it.
void update_queue(Call& call, std::string_view key);

// The arguments of LMPOP, ZMPOP and their blocking forms.
struct MultiPop {
  std::size_t first_key = 0;
  std::size_t end_of_keys = 0;
  bool front = false;  // LEFT or MIN
  std::uint64_t count = 1;
  std::uint64_t timeout_ms = 0;
};
[[nodiscard]] std::optional<MultiPop> multi_pop(Call& call, std::string_view front, std::string_view back);

}  // namespace quorate::models::redis
