// Lines of words as etcdctl reads them, in transactions and interactive watches.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::cli {

// Blanks separate words. A word that begins with ' goes literally to the next '; one that begins with " goes
// to the next " and has Go's escapes, which quote() writes. Every other word is what was typed, quotes within
// it included.
struct Words {
  std::vector<std::string> words;
  std::string error;  // not empty: why the line cannot be split
};
[[nodiscard]] Words split_words(std::string_view line);

// Takes a word in "…" or '…' off the front, and says what it means. The error says what is wrong with it.
[[nodiscard]] std::expected<std::string, std::string> take_quoted(std::string_view& text);

// The first line of a text, without the mark that some editors put in front of it (U+FEFF). The error: this
// is no UTF-8.
[[nodiscard]] std::expected<std::string, std::string> first_line(std::string line);

}  // namespace quorate::cli
