// Text for a terminal.
#pragma once

#include <string>
#include <string_view>

namespace quorate::lab {

// `label`, then `text` in lines of 80 columns that all begin behind the label.
inline std::string wrapped(std::string_view label, std::string_view text) {
  const std::size_t room = 80 - label.size();
  std::string out(label);
  while (text.size() > room) {
    const std::size_t space = text.rfind(' ', room);
    if (space == std::string_view::npos) break;
    out.append(text.substr(0, space)).append("\n").append(label.size(), ' ');
    text.remove_prefix(space + 1);
  }
  return out.append(text).append("\n");
}

}  // namespace quorate::lab
