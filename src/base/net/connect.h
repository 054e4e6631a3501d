// A connection to a host, whichever of its addresses takes it: a name may have several ("localhost" is ::1
// and 127.0.0.1), and nobody may listen at some of them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/posix/stream_descriptor.hpp>
#include <boost/asio/steady_timer.hpp>

namespace quorate::net {

// The error is a reason, without the host's name.
using Connected = std::move_only_function<void(std::expected<boost::asio::ip::tcp::socket, std::string>)>;

class Connecting : public std::enable_shared_from_this<Connecting> {
 public:
  // `done` is called once, never from within one of these; not any more after cancel(). There is no time
  // limit but the kernel's.
  static std::shared_ptr<Connecting> to_host(boost::asio::io_context& context, const std::string& host,
                                             std::uint16_t port, Connected done);
  // In this order of preference.
  static std::shared_ptr<Connecting> to_any(boost::asio::io_context& context,
                                            std::vector<boost::asio::ip::tcp::endpoint> addresses,
                                            Connected done);
  // A Unix socket, as net/socket_file.h gives it.
  static std::shared_ptr<Connecting> to_file(boost::asio::io_context& context, const std::string& path,
                                             Connected done);
  void cancel();

 private:
  using Tcp = boost::asio::ip::tcp;

  Connecting(boost::asio::io_context& context, Connected done);
  void look_up(const std::string& host, std::uint16_t port);
  void finish_soon(std::expected<Tcp::socket, std::string> result);
  void try_next();
  void tried(const Tcp::endpoint& address, Tcp::socket& socket, const boost::system::error_code& error);
  void finish(std::expected<Tcp::socket, std::string> result);
  [[nodiscard]] std::string reasons() const;

  boost::asio::io_context& context_;
  Connected done_;
  boost::asio::posix::stream_descriptor looked_up_;
  boost::asio::steady_timer timer_;
  std::vector<Tcp::endpoint> addresses_;
  std::size_t begun_ = 0;  // of the addresses
  std::list<Tcp::socket> sockets_;
  std::vector<std::pair<Tcp::endpoint, std::string>> failed_;
};

}  // namespace quorate::net
