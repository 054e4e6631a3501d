#include "consul/api/checks/http_dialogue.h"

#include <algorithm>
#include <cctype>
#include <utility>

#include <boost/beast/http/basic_parser.hpp>
#include <fmt/format.h>
#include <openssl/evp.h>

#include "tls/context.h"

namespace quorate::api::checks {
namespace {

namespace beast = boost::beast;
constexpr std::uint32_t kLongestHead = 64U << 10U;

// RFC 9110 §5.6.2
bool is_token(std::string_view text) {
  return !text.empty() && std::ranges::all_of(text, [](char c) {
    return std::isalnum(static_cast<unsigned char>(c)) != 0 ||
           std::string_view("!#$%&'*+-.^_`|~").contains(c);
  });
}

std::string base64(const std::string& text) {
  std::string coded((text.size() + 2) / 3 * 4, '\0');
  EVP_EncodeBlock(reinterpret_cast<unsigned char*>(coded.data()),
                  reinterpret_cast<const unsigned char*>(text.data()), static_cast<int>(text.size()));
  return coded;
}

std::string_view value_of(const Headers& headers, std::string_view name) {
  const auto found =
      std::ranges::find_if(headers, [&](const auto& each) { return same_name(each.first, name); });
  return found == headers.end() ? std::string_view() : found->second;
}

std::string encode(const HttpRequest& request) {
  const auto host = value_of(request.headers, "Host");
  std::string out = fmt::format("{} {} HTTP/1.1\r\nHost: {}\r\nConnection: close\r\n", request.method,
                                request.url.target, host.empty() ? request.url.authority : host);
  for (const auto& [name, value] : request.headers) {
    if (!same_name(name, "Host") && !same_name(name, "Content-Length") &&
        !same_name(name, "Transfer-Encoding"))
      out += fmt::format("{}: {}\r\n", name, value);
  }
  if (!request.url.login.empty() && value_of(request.headers, "Authorization").empty())
    out += "Authorization: Basic " + base64(request.url.login) + "\r\n";
  if (!request.body.empty() || request.method == "POST" || request.method == "PUT" ||
      request.method == "PATCH")
    out += fmt::format("Content-Length: {}\r\n", request.body.size());
  return out + "\r\n" + request.body;
}

}  // namespace

bool same_name(std::string_view a, std::string_view b) { return beast::iequals(a, b); }

std::string_view HttpResponse::header(std::string_view name) const { return value_of(headers, name); }

std::expected<void, std::string> well_formed(const HttpRequest& request) {
  if (!is_token(request.method)) return std::unexpected("its Method is not a word such as GET or POST");
  const auto control = [](unsigned char c) { return std::iscntrl(c) != 0 && c != '\t'; };
  for (const auto& [name, value] : request.headers) {
    if (!is_token(name))
      return std::unexpected("the name of a Header is empty, or has a blank or a separator");
    if (std::ranges::any_of(value, control))
      return std::unexpected("the Header " + name + " has a line break or another control character");
  }
  return {};
}

struct HttpDialogue::Parser final : beast::http::basic_parser<false> {
  using Text = beast::string_view;
  using Error = beast::error_code;

  void on_request_impl(beast::http::verb, Text, Text, int, Error&) override {}
  void on_response_impl(int status, Text reason, int, Error&) override {
    response.status = static_cast<unsigned>(status);
    response.reason = reason;
  }
  void on_field_impl(beast::http::field, Text name, Text value, Error&) override {
    if (!is_header_done()) response.headers.emplace_back(name, value);
  }
  void on_header_impl(Error&) override {}
  void on_body_init_impl(const boost::optional<std::uint64_t>&, Error&) override {}
  std::size_t on_body_impl(Text part, Error&) override {
    response.body.append(part.data(), part.size());
    return part.size();
  }
  void on_chunk_header_impl(std::uint64_t, Text, Error&) override {}
  std::size_t on_chunk_body_impl(std::uint64_t, Text part, Error& error) override {
    return on_body_impl(part, error);
  }
  void on_finish_impl(Error&) override {}

  HttpResponse response;
};

HttpDialogue::HttpDialogue(const HttpRequest& request, std::size_t kept_bytes)
    : request_(encode(request)), head_only_(request.method == "HEAD"), kept_bytes_(kept_bytes) {
  expect_response();
}
HttpDialogue::~HttpDialogue() = default;

void HttpDialogue::expect_response() {
  parser_ = std::make_unique<Parser>();
  parser_->header_limit(kLongestHead);
  parser_->body_limit(UINT64_MAX);
  parser_->skip(head_only_);
}

void HttpDialogue::keep_end(std::size_t slack) {
  std::string& body = parser_->response.body;
  if (body.size() > kept_bytes_ && body.size() - kept_bytes_ > slack)
    body.erase(0, body.size() - kept_bytes_);
}

Dialogue::Over HttpDialogue::hear(std::string_view heard, std::string& reply) {
  reply += std::exchange(request_, {});
  if (!parser_->got_some() && tls::looks_like_tls(heard))
    return std::unexpected("the server speaks TLS; use https://");
  unparsed_ += heard;
  std::string_view rest = unparsed_;
  while (!rest.empty()) {
    beast::error_code error;
    rest.remove_prefix(parser_->put(boost::asio::buffer(rest), error));
    if (error == beast::http::error::need_more) break;
    if (error) return std::unexpected("the answer is not HTTP: " + error.message());
    if (!parser_->is_done()) continue;
    if (parser_->response.status / 100 != 1) return true;
    expect_response();  // it was an interim one
  }
  if (rest.size() > kLongestHead) return std::unexpected("the answer has a line of more than 64 KiB");
  unparsed_.erase(0, unparsed_.size() - rest.size());
  keep_end(kept_bytes_);
  return false;
}

bool HttpDialogue::ends_by_hang_up() {
  return parser_->is_header_done() && parser_->need_eof() && !parser_->chunked() &&
         !parser_->content_length();
}

std::size_t HttpDialogue::body_bytes() const { return parser_->response.body.size(); }

HttpResponse HttpDialogue::response() {
  keep_end(0);
  return std::move(parser_->response);
}

}  // namespace quorate::api::checks
