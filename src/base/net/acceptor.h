// Opens a port to listen on: for clients and for other nodes alike.
#pragma once

#include <cstdint>
#include <expected>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

namespace quorate::net {

// Port 0 takes a free one. "0.0.0.0" and "::" both mean every address, of IPv4 and of IPv6, as they do to
// etcd. The error names the address and the system's reason.
[[nodiscard]] std::expected<boost::asio::ip::tcp::acceptor, std::string> open_acceptor(
    boost::asio::io_context& context, const std::string& host, std::uint16_t port);

// "1.2.3.4:5" also for a peer that came by IPv4 to a port of both families.
[[nodiscard]] std::string to_string(const boost::asio::ip::tcp::endpoint& endpoint);

}  // namespace quorate::net
