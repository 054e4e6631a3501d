// A command is a list of words. Here is how they are packed into one string, and how Redis reads one.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::models::redis {

using Words = std::span<const std::string_view>;

// Packed words: the length of each as a varint, then its bytes.
void pack_length(std::string& packed, std::size_t length);
void pack(std::string& packed, std::string_view word);
[[nodiscard]] std::string packed(Words words);
// Takes the first word off. Nothing: there is no whole one.
[[nodiscard]] std::optional<std::string_view> take_word(std::string_view& packed);
// Replaces `words`. They are left empty if `packed` is malformed.
void unpack(std::string_view packed, std::vector<std::string_view>& words);

[[nodiscard]] bool is(std::string_view word, std::string_view lower_case);
[[nodiscard]] std::string lower(std::string_view word);
// As strict as Redis: no blanks, no '+', no zeroes in front.
[[nodiscard]] std::optional<std::int64_t> integer_of(std::string_view word);

inline constexpr std::size_t longest_pattern = 1024;  // a match may cost the product of both lengths
// Redis's globs: * ? [abc] [^a-c] \x
[[nodiscard]] bool matches(std::string_view pattern, std::string_view text);
// The same within so many steps, which it counts down. False also when they are used up.
[[nodiscard]] bool matches(std::string_view pattern, std::string_view text, std::int64_t& steps);

}  // namespace quorate::models::redis
