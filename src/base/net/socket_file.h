// Unix sockets. They come in the types of TCP, so that all code above serves both. Only their addresses and
// TCP's options mean nothing.
#pragma once

#include <expected>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace quorate::net {

// Replaces a socket that nobody listens on, and no other file. The caller removes it in the end.
[[nodiscard]] std::expected<boost::asio::ip::tcp::acceptor, std::string> listen_on_file(
    boost::asio::io_context& context, const std::string& path);

// Does not block. The error is a reason, without the path.
[[nodiscard]] std::expected<boost::asio::ip::tcp::socket, std::string> connect_to_file(
    boost::asio::io_context& context, const std::string& path);

}  // namespace quorate::net
