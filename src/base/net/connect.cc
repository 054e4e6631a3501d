#include "net/connect.h"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <sstream>
#include <system_error>
#include <utility>

#include <boost/asio/ip/address.hpp>
#include <boost/asio/post.hpp>
#include <fcntl.h>

#include "net/lookup.h"
#include "net/socket_file.h"

namespace quorate::net {
namespace {

using boost::system::error_code;

// An address that is silent does not hold up the next one for longer (RFC 8305 §5).
constexpr std::chrono::milliseconds head_start{250};

}  // namespace

Connecting::Connecting(boost::asio::io_context& context, Connected done)
    : context_(context), done_(std::move(done)), looked_up_(context), timer_(context) {}

std::shared_ptr<Connecting> Connecting::to_host(boost::asio::io_context& context, const std::string& host,
                                                std::uint16_t port, Connected done) {
  error_code not_literal;
  const auto literal = boost::asio::ip::make_address(host, not_literal);
  if (!not_literal) return to_any(context, {Tcp::endpoint(literal, port)}, std::move(done));
  const std::shared_ptr<Connecting> self(new Connecting(context, std::move(done)));
  self->look_up(host, port);
  return self;
}

std::shared_ptr<Connecting> Connecting::to_file(boost::asio::io_context& context, const std::string& path,
                                                Connected done) {
  const std::shared_ptr<Connecting> self(new Connecting(context, std::move(done)));
  self->finish_soon(connect_to_file(context, path));
  return self;
}

void Connecting::look_up(const std::string& host, std::uint16_t port) {
  const auto lookup = Lookup::of(host);
  if (!lookup) return finish_soon(std::unexpected(lookup.error()));
  const int own = ::fcntl((*lookup)->descriptor(), F_DUPFD_CLOEXEC, 0);  // others may wait for it too
  if (own < 0) return finish_soon(std::unexpected(std::generic_category().message(errno)));
  looked_up_.assign(own);
  looked_up_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                        [self = shared_from_this(), lookup = *lookup, port](const error_code&) {
                          if (!self->done_) return;
                          const auto found = lookup->take();
                          if (!found) return self->finish(std::unexpected(found.error()));
                          for (const auto& address : *found) self->addresses_.emplace_back(address, port);
                          self->try_next();
                        });
}

void Connecting::finish_soon(std::expected<Tcp::socket, std::string> result) {
  boost::asio::post(context_, [self = shared_from_this(), result = std::move(result)]() mutable {
    self->finish(std::move(result));
  });
}

std::shared_ptr<Connecting> Connecting::to_any(boost::asio::io_context& context,
                                               std::vector<Tcp::endpoint> addresses, Connected done) {
  const std::shared_ptr<Connecting> self(new Connecting(context, std::move(done)));
  self->addresses_ = std::move(addresses);
  boost::asio::post(context, [self] { self->try_next(); });
  return self;
}

void Connecting::cancel() {
  error_code ignored;
  done_ = nullptr;
  looked_up_.close(ignored);
  timer_.cancel();
  for (auto& socket : sockets_) socket.close(ignored);
}

void Connecting::try_next() {
  if (!done_) return;
  if (begun_ == addresses_.size()) {
    if (failed_.size() == addresses_.size()) finish(std::unexpected(reasons()));
    return;
  }
  const Tcp::endpoint address = addresses_[begun_++];
  auto& socket = sockets_.emplace_back(context_);
  socket.async_connect(address, [self = shared_from_this(), address, &socket](const error_code& error) {
    self->tried(address, socket, error);
  });
  timer_.expires_after(head_start);
  timer_.async_wait([self = shared_from_this()](const error_code& error) {
    if (!error) self->try_next();
  });
}

void Connecting::tried(const Tcp::endpoint& address, Tcp::socket& socket, const error_code& error) {
  if (!done_) return;
  if (!error) return finish(std::move(socket));
  failed_.emplace_back(address, error.message());
  try_next();
}

void Connecting::finish(std::expected<Tcp::socket, std::string> result) {
  auto done = std::exchange(done_, nullptr);
  cancel();
  if (done) done(std::move(result));
}

// One reason if it is the same everywhere.
std::string Connecting::reasons() const {
  const auto same = [&](const auto& each) { return each.second == failed_.front().second; };
  if (failed_.empty()) return "it has no address";
  if (std::ranges::all_of(failed_, same)) return failed_.front().second;
  std::ostringstream text;
  for (const auto& [address, reason] : failed_)
    text << (&reason == &failed_.front().second ? "" : ", ") << address << ": " << reason;
  return text.str();
}

}  // namespace quorate::net
