// HashiCorp's configuration language in its first version, which Consul's files are written in.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include <boost/json/object.hpp>

namespace quorate::api::files {

// As JSON. A block's labels become nested objects. A key that stands more than once gets a list of all its
// values, with lists among them joined. The error begins with the number of the line: "3: ...".
[[nodiscard]] std::expected<boost::json::object, std::string> parse_hcl(std::string_view text);

}  // namespace quorate::api::files
