// One HTTP request that blocks until it is answered. For programs, not for a reactor.
#pragma once

#include <expected>
#include <memory>
#include <string>

#include "api/consul/checks/http_dialogue.h"

namespace quorate::api::checks {

struct Unanswered {
  std::string why;
  bool sent = false;  // the server may have done what was asked
};

// `tls` is a client's, and is needed for https. Redirects are not followed.
[[nodiscard]] std::expected<HttpResponse, Unanswered> fetch(const HttpRequest& request,
                                                            std::shared_ptr<tls::Context> tls,
                                                            Duration dial_timeout, Duration timeout);

}  // namespace quorate::api::checks
