#include "config/client_limits.h"

#include <algorithm>
#include <charconv>

#include "config/section.h"
#include "config/setting.h"

namespace quorate::server {
namespace {

using std::uint64_t;
using Millis = std::chrono::milliseconds;

enum class Unit : std::uint8_t { number, bytes, time };

struct Row {
  const char* name;
  Unit unit;
  void (*set)(ClientLimits&, uint64_t);
};

constexpr Row rows[] = {
    {"connections", Unit::number, [](ClientLimits& to, uint64_t n) { to.port.max_connections = n; }},
    {"calls", Unit::number, [](ClientLimits& to, uint64_t n) { to.port.max_calls = n; }},
    {"cancels_per_second", Unit::number, [](ClientLimits& to, uint64_t n) { to.port.reset_rate = n; }},
    {"watchers_per_stream", Unit::number, [](ClientLimits& to, uint64_t n) { to.watchers_per_stream = n; }},
    {"request_head", Unit::bytes,
     [](ClientLimits& to, uint64_t n) { to.port.max_header_bytes = std::min<uint64_t>(n, INT32_MAX); }},
    {"arriving_requests", Unit::bytes, [](ClientLimits& to, uint64_t n) { to.port.max_arriving = n; }},
    {"unread_answers", Unit::bytes, [](ClientLimits& to, uint64_t n) { to.unread_answers = n; }},
    {"unread_per_connection", Unit::bytes,
     [](ClientLimits& to, uint64_t n) { to.port.max_queued_output = n; }},
    {"sort_memory", Unit::bytes, [](ClientLimits& to, uint64_t n) { to.sort_memory = n; }},
    {"head_timeout", Unit::time, [](ClientLimits& to, uint64_t n) { to.port.head_timeout = Millis(n); }},
    {"request_timeout", Unit::time, [](ClientLimits& to, uint64_t n) { to.port.body_timeout = Millis(n); }},
    {"idle_timeout", Unit::time, [](ClientLimits& to, uint64_t n) { to.port.idle_timeout = Millis(n); }},
    {"stall_timeout", Unit::time, [](ClientLimits& to, uint64_t n) { to.port.stall_timeout = Millis(n); }},
    {"pressed_timeout", Unit::time,
     [](ClientLimits& to, uint64_t n) { to.port.pressed_timeout = Millis(n); }},
};

uint64_t read_value(Section& section, const Row& row) {
  if (row.unit == Unit::number) return section.number(row.name, 0, 1, 1'000'000'000);
  if (row.unit == Unit::bytes) return section.bytes(row.name, 0, 1024, uint64_t{1} << 40U);
  return static_cast<uint64_t>(section.duration(row.name, {}, 100ms, 100'000h) / 1ms);
}

}  // namespace

GivenLimits read_limits(Section& section) {
  GivenLimits given;
  for (const Row& row : rows) {
    if (section.find(row.name) != nullptr) given[row.name] = read_value(section, row);
  }
  section.finish();
  return given;
}

std::expected<GivenLimits, std::string> parse_limits(const std::string& list) {
  toml::table table;
  for (const auto& pair : split(list, ',')) {
    const auto words = split(pair, '=');
    if (words.size() != 2)
      return std::unexpected("'" + pair + "' must be NAME=VALUE, such as idle_timeout=2h");
    const char* end = words[1].data() + words[1].size();
    std::int64_t number = 0;
    const auto [stop, error] = std::from_chars(words[1].data(), end, number);
    if (error == std::errc() && stop == end) {
      table.insert_or_assign(words[0], number);
    } else {
      table.insert_or_assign(words[0], words[1]);
    }
  }
  try {
    Section section("", "", table);
    return read_limits(section);
  } catch (const Wrong& wrong) {
    return std::unexpected(wrong.words.substr(wrong.words.find(' ') + 1));  // without file and line
  }
}

ClientLimits client_limits(const GivenLimits& given, uint64_t answer_bytes) {
  ClientLimits limits{.port = {},
                      .unread_answers = answer_bytes,
                      .sort_memory = answer_bytes,
                      .watchers_per_stream = 1'000'000};
  http::Limits& port = limits.port;
  port.configurable = true;
  port.max_connections = std::max<uint64_t>(port.max_connections, answer_bytes >> 14U);
  port.max_calls = std::max<uint64_t>(port.max_calls, answer_bytes >> 10U);
  for (const Row& row : rows) {
    if (const auto at = given.find(row.name); at != given.end()) row.set(limits, at->second);
  }
  port.reset_burst = std::max<uint64_t>(port.reset_burst, port.max_calls);  // a client may end all at once
  return limits;
}

}  // namespace quorate::server
