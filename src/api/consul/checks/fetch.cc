#include "api/consul/checks/fetch.h"

#include <algorithm>
#include <optional>

namespace quorate::api::checks {

std::expected<HttpResponse, Unanswered> fetch(const HttpRequest& request, std::shared_ptr<tls::Context> tls,
                                              Duration dial_timeout, Duration timeout) {
  if (const auto formed = well_formed(request); !formed) return std::unexpected(Unanswered{formed.error()});
  if (request.url.tls && !tls) return std::unexpected(Unanswered{"https needs the settings of TLS"});
  boost::asio::io_context io(1);
  Network network(io);
  const auto dialogue = std::make_shared<HttpDialogue>(request, SIZE_MAX);
  std::optional<std::expected<void, std::string>> ended;
  const Pending pending =
      visit({network, nullptr, request.url.tls ? std::move(tls) : nullptr}, request.url.place, dialogue,
            [&](std::expected<void, std::string> result) { ended = std::move(result); });
  const auto begun = std::chrono::steady_clock::now();
  while (!ended &&
         io.run_one_until(begun + (dialogue->asked() ? timeout : std::min(timeout, dial_timeout))) != 0) {
  }
  if (ended && *ended) return dialogue->response();
  return std::unexpected(Unanswered{ended ? ended->error() : "no answer in time", dialogue->asked()});
}

}  // namespace quorate::api::checks
