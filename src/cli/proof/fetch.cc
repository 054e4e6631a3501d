#include "cli/proof/fetch.h"

#include <array>
#include <memory>
#include <optional>
#include <utility>

#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/string_body.hpp>
#include <fmt/format.h>

#include "cli/command.h"
#include "client/loop.h"
#include "net/dial.h"
#include "tls/context.h"

namespace quorate::cli {
namespace {

using Fetched = std::expected<std::string, proof::Unfetched>;

// One request on a connection of its own.
class LogGet {
 public:
  explicit LogGet(std::chrono::nanoseconds patience) : patience_(patience) {
    constexpr std::uint64_t largest_page = 16U << 20U;
    parser_.body_limit(largest_page);
    parser_.eager(true);
  }

  Fetched run(const client::Endpoint& endpoint, const std::string& path) {
    if (auto dialled = dial(endpoint); !dialled) return std::unexpected(proof::Unfetched{dialled.error()});
    const std::string request = fmt::format("GET /log/{} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n\r\n",
                                            path, endpoint.authority());
    ++pending_;
    stream_->write({boost::asio::buffer(request)},
                   [this](const auto& /*error*/, std::size_t) { --pending_; });
    read();
    const auto idle = [this] { return pending_ == 0; };
    if (!loop_.run_until(idle, client::Clock::now() + patience_)) trouble_ = "it did not answer in time";
    stream_->close();
    loop_.run_until(idle);
    if (!parser_.is_done()) return std::unexpected(proof::Unfetched{trouble_});
    auto response = parser_.release();
    const unsigned status = response.result_int();
    if (status == 200) return std::move(response.body());
    return std::unexpected(
        proof::Unfetched{fmt::format("{} (HTTP {})", proof::excerpt(response.body()), status), status < 500});
  }

 private:
  std::expected<void, std::string> dial(const client::Endpoint& endpoint) {
    std::optional<std::expected<std::unique_ptr<net::Stream>, std::string>> dialled;
    const net::Address address{endpoint.host,
                               static_cast<std::uint16_t>(proof::from_decimal(endpoint.port).value_or(0)),
                               endpoint.tls != nullptr, endpoint.path};
    net::dial(loop_.io(), address, std::chrono::ceil<std::chrono::milliseconds>(patience_), endpoint.tls,
              [&](auto stream) { dialled = std::move(stream); });
    loop_.run_until([&] { return dialled.has_value(); });
    if (!*dialled) return std::unexpected(dialled->error());
    stream_ = std::move(**dialled);
    return {};
  }

  void read() {
    ++pending_;
    stream_->read_some(buffer_.data(), buffer_.size(), [this](const auto& error, std::size_t size) {
      --pending_;
      input_.append(buffer_.data(), size);
      if (!parse() || parser_.is_done()) return;
      if (!error) return read();
      boost::system::error_code cut_off;
      if (parser_.got_some() && parser_.need_eof()) parser_.put_eof(cut_off);
      if (trouble_.empty()) trouble_ = "it closed the connection; is this the keyspace's HTTP port?";
    });
  }

  bool parse() {
    constexpr std::size_t longest_line = 64U << 10U;  // of a chunk's head, which the parser does not bound
    boost::system::error_code error;
    while (!input_.empty() && !error && !parser_.is_done())
      input_.erase(0, parser_.put(boost::asio::buffer(input_), error));
    if (!error || (error == boost::beast::http::error::need_more && input_.size() < longest_line))
      return true;
    trouble_ = "its answer is no page: " + error.message();
    return false;
  }

  std::chrono::nanoseconds patience_;
  client::Loop loop_;
  std::shared_ptr<net::Stream> stream_;
  boost::beast::http::response_parser<boost::beast::http::string_body> parser_;
  std::array<char, 16U << 10U> buffer_{};
  std::string input_;
  std::string trouble_;
  int pending_ = 0;
};

}  // namespace

proof::Fetch log_at(client::Endpoint endpoint, std::chrono::nanoseconds patience) {
  if (endpoint.tls) {  // which was made for gRPC
    auto settings = endpoint.tls->settings();
    settings.alpn = {"http/1.1"};
    auto context = tls::Context::open(tls::Side::client, std::move(settings));
    if (!context) throw Failure{kBadArguments, context.error()};
    endpoint.tls = *std::move(context);
  }
  return [endpoint = std::move(endpoint), patience](const std::string& path) {
    return LogGet(patience).run(endpoint, path);
  };
}

}  // namespace quorate::cli
