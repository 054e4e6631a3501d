// The limits that clients can meet, and their settings: the table [keyspace.limits], or the flag --limits.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>

#include "http/limits.h"

namespace quorate::server {

class Section;

// By the name of the setting: a number, bytes, or milliseconds.
using GivenLimits = std::map<std::string, std::uint64_t>;

struct ClientLimits {
  http::Limits port;
  std::uint64_t unread_answers = 0;
  std::uint64_t sort_memory = 0;
  std::uint64_t watchers_per_stream = 0;
};

[[nodiscard]] GivenLimits read_limits(Section& section);
// "calls=200000,idle_timeout=2h". The error is one line.
[[nodiscard]] std::expected<GivenLimits, std::string> parse_limits(const std::string& list);
// What is not given follows `answer_bytes`, the keyspace's share of memory for answers.
[[nodiscard]] ClientLimits client_limits(const GivenLimits& given, std::uint64_t answer_bytes);

}  // namespace quorate::server
