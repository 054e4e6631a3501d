#include "consul/api/checks/probe.h"

#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "consul/api/checks/grpc_dialogue.h"
#include "consul/api/checks/http_dialogue.h"
#include "core/utf8.h"

namespace quorate::api::checks {
namespace {

constexpr Duration kUsualTimeout = 10s;
constexpr std::size_t kUsualOutput = 4096;
constexpr std::size_t kLongestOutput = 64U << 10U;  // it goes through the log
constexpr int kMostRequests = 10;                   // of one chain of redirects

class NothingToSay final : public Dialogue {
  Over hear(std::string_view, std::string&) override { return true; }
};

std::string_view address_of(const Definition& definition) {
  const std::string_view target = definition.target;
  return definition.kind == Kind::grpc ? target.substr(0, target.find('/')) : target;
}

// For TCP and gRPC only its `url.place` and `url.tls` count.
std::expected<HttpRequest, std::string> request_of(const Definition& definition) {
  HttpRequest request;
  if (definition.kind != Kind::http) {
    auto place = parse_place(address_of(definition));
    if (!place) return std::unexpected("its target is not host:port: " + place.error());
    request.url.place = std::move(*place);
    request.url.tls = definition.use_tls;
    return request;
  }
  auto url = parse_url(definition.target);
  if (!url) return std::unexpected("its target is not a URL: " + url.error());
  request = {definition.method.empty() ? "GET" : definition.method, std::move(*url), definition.headers,
             definition.body};
  const auto unless_given = [&](const char* name, const char* value) {
    if (std::ranges::none_of(request.headers, [&](const auto& each) { return same_name(each.first, name); }))
      request.headers.emplace_back(name, value);
  };
  unless_given("User-Agent", "Consul Health Check");  // people filter their access logs by it
  unless_given("Accept", "text/plain, text/*, */*");
  if (auto formed = well_formed(request); !formed) return std::unexpected(formed.error());
  return request;
}

void redirect(HttpRequest& request, unsigned status, Url to) {
  const auto drop = [&](const char* name) {
    std::erase_if(request.headers, [&](const auto& each) { return same_name(each.first, name); });
  };
  if (status < 307) {
    if (request.method != "HEAD") request.method = "GET";
    request.body.clear();
  }
  if (to.authority != request.url.authority) drop("Host");
  if (!same_name(to.place.host, request.url.place.host) || (request.url.tls && !to.tls)) {
    for (const char* secret : {"Authorization", "Proxy-Authorization", "Cookie"}) drop(secret);
  }
  request.url = std::move(to);
}

class Probe : public std::enable_shared_from_this<Probe> {
 public:
  Probe(const Prober& prober, const Definition& definition, std::function<void(Result)> done)
      : prober_(prober), definition_(definition), done_(std::move(done)), timer_(prober.network.io()) {}

  void begin() {
    const Duration timeout = definition_.timeout > 0s ? definition_.timeout : kUsualTimeout;
    fail_after(timeout, fmt::format("no answer within the time-out of {}s",
                                    std::chrono::duration<double>(timeout).count()));
    auto request = request_of(definition_);
    if (!request) return fail_after({}, request.error());
    request_ = std::move(*request);
    if (definition_.kind == Kind::http) {
      subject_ = fmt::format("HTTP {} {}", request_.method, request_.url.text());
      return ask();
    }
    const bool tcp = definition_.kind == Kind::tcp;
    subject_ = (!tcp                  ? "gRPC check "
                : definition_.use_tls ? "TCP+TLS connect "
                                      : "TCP connect ") +
               definition_.target;
    const std::string address(address_of(definition_));
    const auto service = definition_.target.substr(std::min(address.size() + 1, definition_.target.size()));
    go(tcp ? std::make_shared<NothingToSay>() : grpc_dialogue(address, service, definition_.use_tls),
       [this, tcp] { finish(Status::passing, tcp ? "Success" : "success"); });
  }

 private:
  [[nodiscard]] std::size_t output_size() const {
    return definition_.output_max_size == 0 ? kUsualOutput : definition_.output_max_size;
  }

  void go(std::shared_ptr<Dialogue> dialogue, std::function<void()> then) {
    const auto tls = request_.url.tls ? prober_.tls(definition_) : Prober::Tls();
    if (!tls) return fail_after({}, tls.error());
    visit_ = visit({prober_.network, &prober_.targets, *tls, definition_.tls_server_name}, request_.url.place,
                   std::move(dialogue),
                   [this, then = std::move(then)](const std::expected<void, std::string>& went) {
                     went ? then() : finish(Status::critical, went.error().substr(0, kUsualOutput));
                   });
  }

  void ask() {
    auto dialogue = std::make_shared<HttpDialogue>(request_, output_size());
    go(dialogue, [this, dialogue] { answered(dialogue->response()); });
  }

  void answered(const HttpResponse& response) {
    const unsigned code = response.status;
    const auto location = response.header("Location");
    const bool moved = (code >= 301 && code <= 303) || code == 307 || code == 308;
    if (moved && !location.empty() && !definition_.disable_redirects) {
      auto to = follow(request_.url, location);
      if (!to) return finish(Status::critical, "it redirects to something that is not a URL: " + to.error());
      if (++requests_ == kMostRequests) return finish(Status::critical, "stopped after 10 redirects");
      redirect(request_, code, std::move(*to));
      return ask();
    }
    finish(code / 100 == 2 ? Status::passing
           : code == 429   ? Status::warning
                           : Status::critical,
           fmt::format("{} {} Output: {}", code, response.reason.substr(0, 256), response.body));
  }

  void fail_after(Duration delay, std::string why) {
    timer_.expires_after(delay);
    timer_.async_wait(
        [weak = weak_from_this(), why = std::move(why)](const boost::system::error_code& error) {
          if (const auto self = weak.lock(); self && !error) self->finish(Status::critical, why);
        });
  }

  void finish(Status status, const std::string& words) {
    if (!done_) return;
    const auto self = shared_from_this();
    visit_.reset();
    timer_.cancel();
    std::exchange(done_, nullptr)({status, as_utf8(subject_ + ": " + words)});
  }

  const Prober& prober_;
  const Definition& definition_;
  std::function<void(Result)> done_;
  boost::asio::steady_timer timer_;
  std::string subject_ = "The check can not run";
  HttpRequest request_;
  int requests_ = 0;
  Pending visit_;
};

}  // namespace

std::string as_utf8(std::string_view bytes) {
  std::string text;
  while (!bytes.empty()) {
    const std::size_t size = utf8_length(bytes);
    text += size == 0 ? std::string_view("\uFFFD") : bytes.substr(0, size);
    bytes.remove_prefix(std::max<std::size_t>(size, 1));
  }
  return text;
}

std::expected<void, std::string> Prober::accepts(const Definition& definition) const {
  const auto request = request_of(definition);
  if (!request) return std::unexpected(request.error());
  if (definition.output_max_size > kLongestOutput) return std::unexpected("OutputMaxSize is at most 65536");
  if (definition.failures_before_warning > definition.failures_before_critical)
    return std::unexpected("FailuresBeforeWarning is higher than FailuresBeforeCritical");
  boost::system::error_code not_literal;
  const auto literal = boost::asio::ip::make_address(request->url.place.host, not_literal);
  if (!not_literal && !targets.allows(literal)) return std::unexpected(not_allowed(literal));
  if (const auto context = request->url.tls ? tls(definition) : Tls(); !context)
    return std::unexpected(context.error());
  return {};
}

Pending Prober::probe(const Definition& definition, std::function<void(Result)> done) const {
  auto running = std::make_shared<Probe>(*this, definition, std::move(done));
  running->begin();
  return running;
}

}  // namespace quorate::api::checks
