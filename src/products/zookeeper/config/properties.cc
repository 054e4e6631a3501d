#include "zookeeper/config/properties.h"

#include <charconv>
#include <utility>

#include "config/setting.h"

namespace quorate::server {
namespace {

constexpr std::string_view between = " \t\f";  // key and value, beside one '=' or ':'

void append_utf8(std::string& out, unsigned code) {
  if (code < 0x80) {
    out += static_cast<char>(code);
  } else if (code < 0x800) {
    out += {static_cast<char>(0xc0U | code >> 6U), static_cast<char>(0x80U | (code & 0x3fU))};
  } else {
    out += {static_cast<char>(0xe0U | code >> 12U), static_cast<char>(0x80U | (code >> 6U & 0x3fU)),
            static_cast<char>(0x80U | (code & 0x3fU))};
  }
}

std::string unescaped(std::string_view text) {
  std::string out;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      out += text[i];
      continue;
    }
    const char c = text[++i];
    unsigned code = 0;
    if (c == 'u' && text.size() - i > 4 &&
        std::from_chars(text.data() + i + 1, text.data() + i + 5, code, 16).ptr == text.data() + i + 5) {
      append_utf8(out, code);
      i += 4;
    } else {
      out += c == 'n' ? '\n' : c == 't' ? '\t' : c == 'r' ? '\r' : c == 'f' ? '\f' : c;
    }
  }
  return out;
}

bool continues(std::string_view line) {
  std::size_t slashes = 0;
  while (slashes < line.size() && line[line.size() - 1 - slashes] == '\\') ++slashes;
  return slashes % 2 == 1;
}

std::size_t end_of_key(std::string_view line) {
  std::size_t i = 0;
  while (i < line.size() && line[i] != '=' && line[i] != ':' && !between.contains(line[i]))
    i += line[i] == '\\' ? 2 : 1;
  return std::min(i, line.size());
}

}  // namespace

std::map<std::string, Property> parse_properties(std::string_view text) {
  std::map<std::string, Property> all;
  constexpr std::string_view byte_order_mark = "\xef\xbb\xbf";
  if (text.starts_with(byte_order_mark)) text.remove_prefix(byte_order_mark.size());
  int number = 0;
  const auto next_line = [&] {
    const auto end = std::min(text.find('\n'), text.size());
    auto line = text.substr(0, end);
    text.remove_prefix(std::min(end + 1, text.size()));
    ++number;
    if (line.ends_with('\r')) line.remove_suffix(1);
    while (!line.empty() && between.contains(line.front())) line.remove_prefix(1);
    return line;
  };
  while (!text.empty()) {
    std::string line(next_line());
    const int begun = number;
    if (line.empty() || line.front() == '#' || line.front() == '!') continue;
    while (continues(line) && !text.empty()) {
      line.pop_back();
      line += next_line();
    }
    const std::size_t key = end_of_key(line);
    std::string_view value = std::string_view(line).substr(key);
    const auto skip = [&] { value.remove_prefix(std::min(value.find_first_not_of(between), value.size())); };
    skip();
    if (value.starts_with('=') || value.starts_with(':')) value.remove_prefix(1);
    skip();
    all[std::string(trimmed(unescaped(line.substr(0, key))))] = {std::string(trimmed(unescaped(value))),
                                                                 begun};
  }
  return all;
}

}  // namespace quorate::server
