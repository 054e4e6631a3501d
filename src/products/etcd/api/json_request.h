// Requests in JSON, by protobuf's mapping (protobuf.dev/programming-guides/json), read strictly: what does
// not fit its field is refused with the field's name. A value taken for its default could carry out what
// nobody asked for.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include <google/protobuf/message.h>

namespace quorate::api::etcd {

// Fields by their name in the .proto or in lowerCamelCase; unknown ones are skipped, null leaves a field out.
// Fails with what is wrong, and where.
[[nodiscard]] std::expected<void, std::string> read_json(std::string_view json,
                                                         google::protobuf::Message& into);

// Standard or URL-safe alphabet, with or without padding; blanks and line ends between are nothing. False: it
// is something else, such as plain text.
[[nodiscard]] bool decode_base64(std::string_view text, std::string& out);

}  // namespace quorate::api::etcd
