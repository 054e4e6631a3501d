// One of etcd's settings as somebody wrote it: on a command line, in the environment or in a file.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::server {

struct Setting {
  std::string flag;   // "--name"
  std::string value;  // without blanks in front and behind
  std::string where;  // what messages call it: "--name", "ETCD_NAME", "etcd.conf.yml:3: name"
  friend bool operator==(const Setting&, const Setting&) = default;
};

inline std::string_view trimmed(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  const auto begin = text.find_first_not_of(blanks);
  if (begin == std::string_view::npos) return {};
  return text.substr(begin, text.find_last_not_of(blanks) + 1 - begin);
}

// The words between the separators, without the blanks around them and without empty ones.
inline std::vector<std::string> split(std::string_view text, char separator) {
  std::vector<std::string> words;
  while (!text.empty()) {
    const auto end = std::min(text.find(separator), text.size());
    if (const auto word = trimmed(text.substr(0, end)); !word.empty()) words.emplace_back(word);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return words;
}

}  // namespace quorate::server
