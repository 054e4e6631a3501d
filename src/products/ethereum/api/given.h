// A part of a client's JSON, or of a genesis file, with its name for messages. Whatever is not what was asked
// for throws an Error. Null is the same as absent.
#pragma once

#include <initializer_list>
#include <string>
#include <vector>

#include "ethereum/api/answer.h"
#include "ethereum/api/text.h"

namespace boost::json {
class value;
}

namespace quorate::api::ethereum {

class Given {
 public:
  Given(const boost::json::value* value, std::string name);

  explicit operator bool() const { return value_ != nullptr; }
  [[nodiscard]] bool is_list() const;
  [[nodiscard]] bool is_object() const;
  [[nodiscard]] bool is_text() const;
  [[nodiscard]] bool is(std::string_view word) const { return is_text() && text() == word; }

  // Parts of what is absent are absent.
  [[nodiscard]] std::size_t size() const;
  [[nodiscard]] Given operator[](std::size_t index) const;
  [[nodiscard]] Given field(std::string_view key) const;
  [[nodiscard]] std::vector<std::string_view> keys() const;
  void has_only(std::initializer_list<std::string_view> known) const;

  [[nodiscard]] std::string_view text() const;
  [[nodiscard]] bool flag(bool fallback = false) const;
  [[nodiscard]] double fraction() const;
  [[nodiscard]] Word word() const;
  [[nodiscard]] std::uint64_t number() const;
  [[nodiscard]] std::string data() const;
  [[nodiscard]] Address address() const;
  [[nodiscard]] Hash hash() const;
  [[nodiscard]] Word word_or(const Word& fallback) const { return *this ? word() : fallback; }
  [[nodiscard]] std::uint64_t number_or(std::uint64_t fallback) const { return *this ? number() : fallback; }

  [[noreturn]] void fail(std::string_view why) const;

 private:
  [[noreturn]] void must_be(std::string_view what) const;

  const boost::json::value* value_;
  std::string name_;
};

// Text from outside, for a message: short, and in plain characters.
[[nodiscard]] std::string shortened(std::string_view text);

}  // namespace quorate::api::ethereum
