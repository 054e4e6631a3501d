#include "lab/page.h"

namespace quorate::lab {

std::string page_of(std::string_view film) {
  constexpr std::string_view mark = "@FILM@";
  const std::size_t at = page_around_a_film.find(mark);
  std::string page(page_around_a_film.substr(0, at));
  page.reserve(page_around_a_film.size() + film.size() + film.size() / 50);
  for (const char c : film) {
    if (c == '<')  // so that nothing in a message ends the script element
      page += "\\u003c";
    else
      page += c;
  }
  return page += page_around_a_film.substr(at + mark.size());
}

}  // namespace quorate::lab
