// One command while it is executed. A helper that gives nothing back has written the error as the reply.
// Errors have Redis's words, since clients look for them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "redis/model/collection.h"
#include "redis/model/reply.h"
#include "redis/model/store.h"
#include "redis/model/words.h"

namespace quorate::models::redis {

inline constexpr std::string_view syntax_error = "ERR syntax error";
inline constexpr std::string_view not_an_integer = "ERR value is not an integer or out of range";
inline constexpr std::string_view not_a_float = "ERR value is not a valid float";
inline constexpr std::string_view not_positive = "ERR value is out of range, must be positive";
inline constexpr std::string_view out_of_space =
    "OOM command not allowed when used memory > 'maxmemory'. The keyspace's quota is reached, or a disk is "
    "nearly full";
inline constexpr std::string_view reply_too_large =
    "ERR the reply would have more than 64 MiB. Ask for less, or use SCAN, HSCAN or SSCAN";

struct Spec;
struct Waiter;

struct Scan {
  std::string_view pattern = "*";
  std::size_t count = 10;
  std::optional<std::string_view> type;
};

// When a key is to end.
struct Deadline {
  std::int64_t unix_ms = 0;
  bool passed = false;
};

struct Call {
  Store& store;
  const Batch& batch;
  Rng& rng;
  Reply& reply;
  std::size_t reply_begins = 0;  // of the whole request
  std::uint8_t database = 0;
  std::string_view name = {};  // in lower case
  Words words = {};
  bool too_costly = false;        // its pattern; what was written is then replaced with an error
  bool refused_for_size = false;  // a command that writes has found its reply too large, and changed nothing
  Waiter* waiter = nullptr;       // null: the command may not block

  void begin(const Spec& spec, Words its_words);           // before its handler runs
  void bound_reply(const Spec& spec, std::size_t begins);  // after that
  [[nodiscard]] bool full() const { return batch.quota != 0 && store.state.bytes >= batch.quota; }
  void no_subcommand(std::string_view there_are);

  bool fail(std::string_view error) {  // false
    reply.error(error);
    return false;
  }
  // What was written is then replaced with an error, so a handler may stop halfway.
  [[nodiscard]] bool too_large() const { return reply.text.size() - reply_begins > longest_reply; }

  // Of the word at that place.
  [[nodiscard]] Key key(std::size_t at) { return store.open(database, words[at]); }
  [[nodiscard]] std::optional<Key> key(std::size_t at, Type type);     // absent, or of that type
  [[nodiscard]] std::optional<Collection> collection(std::size_t at);  // a hash if `name` begins with h
  [[nodiscard]] std::optional<std::int64_t> integer(std::size_t at);
  [[nodiscard]] std::optional<std::uint64_t> cursor(std::size_t at);
  [[nodiscard]] std::optional<std::string_view> pattern(std::size_t at);
  [[nodiscard]] std::optional<Scan> scan_options(std::size_t from);
  void keep_matching(std::vector<Item>& page, std::string_view pattern);

  [[nodiscard]] std::optional<Deadline> deadline(std::int64_t amount, bool seconds, bool absolute);
  void end_at(Key& key, const Deadline& end);  // saves the key, or removes it

  // `held`: what the key or field holds. `unfit`: the error if that is no such number.
  [[nodiscard]] std::optional<std::int64_t> add(std::string_view held, std::int64_t more,
                                                std::string_view unfit);
  [[nodiscard]] std::optional<std::string> add_float(std::string_view held, std::string_view more,
                                                     std::string_view unfit);
};

}  // namespace quorate::models::redis
