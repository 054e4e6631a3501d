// The four-letter words: a client's first four bytes may be one of them instead of a greeting. The answer is
// text, and the end of the connection.
#pragma once

#include <string>
#include <string_view>

namespace quorate::api::zookeeper {

inline constexpr int usual_trace_mask = 306;  // ZooKeeper's. Tools ask for it; nothing is traced

class Port;

// As tools look for it: "3.9.4", something behind a dash, a date.
inline constexpr std::string_view server_version = "3.9.4-quorate, built on 1970-01-01 00:00 UTC";
inline constexpr std::string_view not_serving = "This ZooKeeper instance is not currently serving requests";

[[nodiscard]] bool is_word(std::string_view four_bytes);
// `asker`: its address. ZooKeeper lists it among the clients.
[[nodiscard]] std::string answer_word(Port& port, std::string_view word, std::string_view asker);

}  // namespace quorate::api::zookeeper
