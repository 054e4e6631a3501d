// How a client shows an operator's login to the admin service, which checks it without a quorum.
#pragma once

#include <string_view>

namespace quorate::client {

// The metadata "token" holds this prefix, and then in base64 the name, a line feed and the secret.
inline constexpr std::string_view login_prefix = "login:";

}  // namespace quorate::client
