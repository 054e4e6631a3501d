#include "consul/api/checks/fetch.h"

#include <algorithm>
#include <optional>

#include <fmt/format.h>

#include "tls/context.h"

namespace quorate::api::checks {
namespace {

class OneSocket final : public Network {
 public:
  OneSocket(boost::asio::io_context& io, std::string path) : Network(io), path_(std::move(path)) {}

  Pending resolve(const std::string&, std::function<void(Found)> done) override {
    return soon(std::vector<boost::asio::ip::address>(1), std::move(done));
  }
  Pending dial(std::vector<boost::asio::ip::tcp::endpoint>, net::Connected done) override {
    return net::Connecting::to_file(io(), path_, std::move(done));
  }

 private:
  std::string path_;
};

}  // namespace

std::expected<std::shared_ptr<tls::Context>, std::string> for_http1(
    const std::shared_ptr<tls::Context>& tls) {
  if (!tls) return nullptr;
  auto settings = tls->settings();
  settings.alpn = {"http/1.1"};
  return tls::Context::open(tls::Side::client, std::move(settings));
}

std::expected<HttpResponse, Unanswered> fetch(const HttpRequest& request, const Fetching& how) {
  if (const auto formed = well_formed(request); !formed) return std::unexpected(Unanswered{formed.error()});
  if (request.url.tls && !how.tls) return std::unexpected(Unanswered{"https needs the settings of TLS"});
  boost::asio::io_context io(1);
  const auto network =
      how.socket.empty() ? std::make_unique<Network>(io) : std::make_unique<OneSocket>(io, how.socket);
  const auto dialogue = std::make_shared<HttpDialogue>(request, SIZE_MAX);
  std::optional<std::expected<void, std::string>> ended;
  const Pending pending =
      visit({*network, nullptr, request.url.tls ? how.tls : nullptr}, request.url.place, dialogue,
            [&](std::expected<void, std::string> result) { ended = std::move(result); });
  const auto begun = std::chrono::steady_clock::now();
  while (!ended) {
    const Duration patience = dialogue->asked() ? how.timeout : std::min(how.timeout, how.dial_timeout);
    if (io.run_one_until(begun + patience) == 0) ended = std::unexpected("no answer in time");
    if (dialogue->body_bytes() > how.most_bytes)
      ended = std::unexpected(fmt::format("the answer has more than {} bytes", how.most_bytes));
  }
  if (*ended) return dialogue->response();
  return std::unexpected(Unanswered{ended->error(), dialogue->asked()});
}

}  // namespace quorate::api::checks
