// A run as the page of `quorate lab show` reads it (viewer/film.ts): the lines of its trace that can be seen,
// with all that is said in words.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace quorate::lab {

// None if `trace` is not what sim/trace/trace.h describes.
[[nodiscard]] std::optional<std::string> film_of(std::string_view trace);

}  // namespace quorate::lab
