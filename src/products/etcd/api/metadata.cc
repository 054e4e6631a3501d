#include "etcd/api/metadata.h"

#include <algorithm>
#include <initializer_list>

#include <strings.h>

namespace quorate::api::etcd {

namespace {

std::string_view first_header(const http::Call& call, std::initializer_list<std::string_view> names) {
  for (const auto name : names) {
    if (const auto value = call.header(name); !value.empty()) return value;
  }
  return {};
}

std::string_view behind_blanks(std::string_view text) {
  return text.substr(std::min(text.find_first_not_of(' '), text.size()));
}

// Scripts can not give a WebSocket an Authorization field. They offer the protocols "Bearer, TOKEN", or set
// the cookie "token".
std::string_view websocket_token(const http::Call& call) {
  if (call.header("sec-websocket-key").empty()) return {};
  constexpr std::string_view offer = "Bearer,", cookie = "token=";
  if (const auto offered = call.header("sec-websocket-protocol"); offered.starts_with(offer))
    return behind_blanks(offered.substr(offer.size()));
  for (auto rest = call.header("cookie"); !rest.empty();) {
    const auto one = rest.substr(0, rest.find(';'));
    if (one.starts_with(cookie)) return one.substr(cookie.size());
    rest = behind_blanks(rest.substr(std::min(one.size() + 1, rest.size())));
  }
  return {};
}

}  // namespace

// Authorization comes late: it may be meant for a reverse proxy.
std::string_view token_of(const http::Call& call) {
  if (const auto token = websocket_token(call); !token.empty()) return token;
  const auto token =
      first_header(call, {"token", "grpc-metadata-token", "authorization", "grpc-metadata-authorization"});
  constexpr std::string_view scheme = "Bearer ";
  const bool bearer = token.size() > scheme.size() && ::strncasecmp(&token[0], "Bearer ", scheme.size()) == 0;
  return bearer ? behind_blanks(token.substr(scheme.size())) : token;
}

bool requires_leader(const http::Call& call) {
  return first_header(call, {"hasleader", "grpc-metadata-hasleader"}) == "true";
}

std::string_view client_version(const http::Call& call) {
  return first_header(call, {"client-api-version", "grpc-metadata-client-api-version"});
}

}  // namespace quorate::api::etcd
