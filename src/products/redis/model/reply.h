// Replies in RESP2 or RESP3, one behind the other.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace quorate::models::redis {

class Reply {
 public:
  explicit Reply(bool version3 = false) : resp3(version3) {}

  void ok() { text += "+OK\r\n"; }
  void status(std::string_view line);
  void error(std::string_view line);  // with its code, such as ERR; line ends become blanks
  void wrong_arity(std::string_view command);
  void integer(std::int64_t value) { head(':', value); }
  void count(std::uint64_t value) { head(':', static_cast<std::int64_t>(value)); }
  void bulk(std::string_view bytes);
  void verbatim(std::string_view lines);  // for people
  void number(std::string_view digits);   // a double
  void null() { text += resp3 ? "_\r\n" : "$-1\r\n"; }
  void null_array() { text += resp3 ? "_\r\n" : "*-1\r\n"; }
  // The heads of aggregates. The elements follow.
  void array(std::size_t size) { head('*', static_cast<std::int64_t>(size)); }
  void set(std::size_t size) { head(resp3 ? '~' : '*', static_cast<std::int64_t>(size)); }
  void map(std::size_t pairs) { resp3 ? head('%', static_cast<std::int64_t>(pairs)) : array(2 * pairs); }
  void push(std::size_t size) { head(resp3 ? '>' : '*', static_cast<std::int64_t>(size)); }
  void array_at(std::size_t offset, std::size_t size);  // in front of elements that are written

  std::string text;
  bool resp3;

 private:
  void head(char type, std::int64_t number);
};

}  // namespace quorate::models::redis
