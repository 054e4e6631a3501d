// The page that shows a run: one HTML file that needs no server and no network.
#pragma once

#include <string>
#include <string_view>

namespace quorate::lab {

extern const std::string_view page_around_a_film;  // where "@FILM@" stands

// `film` as film.h gives it.
[[nodiscard]] std::string page_of(std::string_view film);

}  // namespace quorate::lab
