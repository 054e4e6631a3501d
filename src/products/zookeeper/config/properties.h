// A Java properties file, as ZooKeeper's configuration is one: `key = value` lines, comments, continued
// lines, escapes.
#pragma once

#include <map>
#include <string>
#include <string_view>

namespace quorate::server {

struct Property {
  std::string value;
  int line = 0;
};

// Where a key is there twice, the last one counts. `\r\n` ends a line as well.
[[nodiscard]] std::map<std::string, Property> parse_properties(std::string_view text);

}  // namespace quorate::server
