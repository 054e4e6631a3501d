#include "redis/verbs/redis_session.h"

#include <utility>

#include "net/dial.h"
#include "redis/model/reply.h"
#include "redis/model/words.h"

namespace quorate::cli {

RedisSession::RedisSession(std::chrono::nanoseconds limit) : limit_(limit) {}
RedisSession::~RedisSession() = default;

std::expected<void, std::string> RedisSession::open(const client::Endpoint& endpoint) {
  std::optional<std::expected<std::unique_ptr<net::Stream>, std::string>> dialled;
  const auto port = static_cast<std::uint16_t>(models::redis::integer_of(endpoint.port).value_or(0));
  net::dial(loop_.io(), {endpoint.host, port, endpoint.tls != nullptr, endpoint.path},
            std::chrono::duration_cast<std::chrono::milliseconds>(limit_), endpoint.tls,
            [&dialled](auto stream) { dialled = std::move(stream); });
  loop_.run_until([&dialled] { return dialled.has_value(); });
  if (!*dialled) return std::unexpected(dialled->error());
  stream_ = std::move(**dialled);
  return {};
}

// Reads some more. TLS shakes hands at the first read, so a write can not be waited for alone.
std::expected<void, std::string> RedisSession::transfer(std::string_view to_send) {
  std::string buffer(64U << 10U, '\0');
  std::string failure;
  int open = to_send.empty() ? 1 : 2;
  const auto ended = [&](const boost::system::error_code& error) {
    if (error && failure.empty()) failure = stream_->reason(error);
    --open;
  };
  if (!to_send.empty())
    stream_->write({boost::asio::buffer(to_send.data(), to_send.size())},
                   [&](auto error, auto) { ended(error); });
  stream_->read_some(buffer.data(), buffer.size(), [&](auto error, std::size_t size) {
    input_.append(buffer, 0, size);
    ended(error);
  });
  if (!loop_.run_until([&open] { return open == 0; }, client::Clock::now() + limit_)) {
    if (failure.empty()) failure = "no answer in time";
    stream_->close();
    loop_.run_until([&open] { return open == 0; });
  }
  if (!failure.empty()) return std::unexpected(failure);
  return {};
}

std::expected<std::optional<std::string>, std::string> RedisSession::call(
    std::initializer_list<std::string_view> words) {
  constexpr std::int64_t longest = 128U << 20U;
  models::redis::Reply request;
  request.array(words.size());
  for (const std::string_view word : words) request.bulk(word);
  input_.clear();
  auto going = transfer(request.text);
  while (going && !input_.contains("\r\n") && input_.size() < 4096) going = transfer({});
  if (!going) return std::unexpected(going.error());
  const std::string line = input_.substr(0, input_.find("\r\n"));
  if (line.starts_with('-')) return std::unexpected(line.substr(1));
  if (line.starts_with('+')) return line.substr(1);
  if (line == "$-1") return std::nullopt;
  const auto length = line.starts_with('$') ? models::redis::integer_of(line.substr(1)) : std::nullopt;
  if (!length || *length < 0 || *length > longest) return std::unexpected("it does not answer as Redis does");
  const auto size = static_cast<std::size_t>(*length);
  while (going && input_.size() < line.size() + size + 4) going = transfer({});
  if (!going) return std::unexpected(going.error());
  return input_.substr(line.size() + 2, size);
}

}  // namespace quorate::cli
