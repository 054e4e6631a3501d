// What the log's text formats are made of. Each value has one spelling, and no other is read.
#pragma once

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "proof/merkle.h"

namespace quorate::proof {

template <class T>
using Parsed = std::expected<T, std::string>;  // or what is wrong, in words

[[nodiscard]] std::string to_base64(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);
[[nodiscard]] std::string in_hex(std::string_view bytes);
[[nodiscard]] std::optional<std::uint64_t> from_decimal(std::string_view text);  // below 2^63

// The low `bytes` of a number, the highest first.
[[nodiscard]] std::string big_endian(std::uint64_t number, std::size_t bytes);
[[nodiscard]] std::uint64_t from_big_endian(std::string_view bytes);

// Takes a line from the front, and gives it without its end. Nothing where no whole one is left.
[[nodiscard]] std::optional<std::string_view> take_line(std::string_view& text);
// The same for a line "WORD REST", of which it gives the rest. Another line is left where it is.
[[nodiscard]] std::optional<std::string_view> take_field(std::string_view& text, std::string_view word);

// A hash on each line.
[[nodiscard]] std::string path_text(const Path& path);
[[nodiscard]] std::optional<Path> take_path(std::string_view& text);  // up to an empty line, or the end

// A file may hold several notes, with this line between them.
inline constexpr std::string_view divider = "--\n";
[[nodiscard]] std::string_view take_part(std::string_view& text);

// A file as it was before an editor or a mail changed it: without BOM, CR, and blanks at its ends or at those
// of its lines.
[[nodiscard]] std::string tidied(std::string_view file);

// Text from outside, for a message: short, and without control characters.
[[nodiscard]] std::string excerpt(std::string_view text);

}  // namespace quorate::proof
