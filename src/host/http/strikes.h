// What the log says when a client meets a limit.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace quorate::http {

struct Limit {
  std::string_view what;     // happened to the client
  std::string_view setting;  // that moves the limit; empty: none does
};

namespace limit {

inline constexpr Limit calls{"a call is refused, because too many are open", "keyspace.limits.calls"};
inline constexpr Limit streams{"its next call has to wait, because its connection has too many open",
                               "keyspace.max_concurrent_streams (--max-concurrent-streams)"};
inline constexpr Limit head{"a request is refused, because its headers are too large",
                            "keyspace.limits.request_head"};
inline constexpr Limit request{"a request is refused, because it is too large",
                               "keyspace.max_request_bytes (--max-request-bytes)"};
inline constexpr Limit arriving{"a request is refused, because too many bytes are arriving at once",
                                "keyspace.limits.arriving_requests"};
inline constexpr Limit uploads{"a large request has to wait, because too many are arriving",
                               "keyspace.limits.arriving_requests"};
inline constexpr Limit unread{"a call has to wait, because the client has not read its earlier answers",
                              "keyspace.limits.unread_per_connection"};
inline constexpr Limit crowded{"a call has to wait, because too many answers are unread",
                               "keyspace.limits.unread_answers"};
inline constexpr Limit cancels{"it is disconnected, because it cancels too many calls",
                               "keyspace.limits.cancels_per_second"};
inline constexpr Limit pings{"it is disconnected, because it pings too often",
                             "keyspace.ping_min_time (--grpc-keepalive-min-time)"};
inline constexpr Limit silence{"it is disconnected, because it does not answer a ping",
                               "keyspace.ping_timeout (--grpc-keepalive-timeout)"};
inline constexpr Limit slow_head{"it is disconnected, because the headers of its request did not arrive",
                                 "keyspace.limits.head_timeout"};
inline constexpr Limit slow_request{"a request is given up, because it did not arrive in time",
                                    "keyspace.limits.request_timeout"};
inline constexpr Limit idle{"its idle connection is closed", "keyspace.limits.idle_timeout"};
inline constexpr Limit stall{"it is cut off, because it does not read", "keyspace.limits.stall_timeout"};
inline constexpr Limit pressed{"it is cut off, because it does not read and memory is short",
                               "keyspace.limits.pressed_timeout"};

}  // namespace limit

// One line a minute for each limit, since a limit strikes many at once.
class Strikes {
 public:
  using Instant = std::chrono::steady_clock::time_point;

  // Counts a strike. True if a line is due.
  [[nodiscard]] bool due(const Limit& limit, Instant now);
  // The line, which accounts for the strikes since the last one.
  [[nodiscard]] std::string line(const Limit& limit, std::string_view client, bool with_setting);

 private:
  struct Record {
    Instant quiet_until = Instant::min();
    std::uint64_t untold = 0;
  };
  std::map<const Limit*, Record> records_;
};

}  // namespace quorate::http
