// The fields of services and checks: from a file's spelling to the API's.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include <boost/json/object.hpp>

namespace quorate::api::files {

struct BadField {  // thrown
  std::string words;
};

// "enable_tag_override" and "EnableTagOverride" become the same.
[[nodiscard]] std::string folded(std::string_view key);
// One block or a list of them. `where` names the value in messages.
[[nodiscard]] std::vector<const boost::json::object*> blocks(const boost::json::value& value,
                                                             const std::string& where);
// Bodies of the register calls, with `Token` still in them.
[[nodiscard]] boost::json::object service_body(const boost::json::object& block, const std::string& where);
[[nodiscard]] boost::json::object check_body(const boost::json::object& block, const std::string& where);
// A user's text in a message of one line.
[[nodiscard]] std::string shown(std::string_view text);

}  // namespace quorate::api::files
