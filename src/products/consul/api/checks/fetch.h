// One HTTP request that blocks until it is answered. For programs, not for a reactor.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "consul/api/checks/http_dialogue.h"

namespace quorate::api::checks {

struct Unanswered {
  std::string why;
  bool sent = false;  // the server may have done what was asked
};

struct Fetching {
  std::shared_ptr<tls::Context> tls;  // from for_http1(); https needs it
  Duration dial_timeout;
  Duration timeout;        // of all of it
  std::size_t most_bytes;  // of the answer's body
  std::string socket{};    // a Unix socket, which is dialled in place of the URL's host
};

// The same settings of a client, which offer only HTTP/1.1. Null stays null.
[[nodiscard]] std::expected<std::shared_ptr<tls::Context>, std::string> for_http1(
    const std::shared_ptr<tls::Context>& tls);

// Redirects are not followed.
[[nodiscard]] std::expected<HttpResponse, Unanswered> fetch(const HttpRequest& request, const Fetching& how);

}  // namespace quorate::api::checks
