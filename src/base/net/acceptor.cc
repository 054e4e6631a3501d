#include "net/acceptor.h"

#include <boost/asio/ip/v6_only.hpp>

namespace quorate::net {
namespace {

using boost::asio::ip::tcp;
using boost::system::error_code;

error_code open_at(tcp::acceptor& acceptor, const tcp::endpoint& endpoint) {
  error_code error;
  acceptor.open(endpoint.protocol(), error);
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error && endpoint.protocol() == tcp::v6() && endpoint.address().is_unspecified())
    acceptor.set_option(boost::asio::ip::v6_only(false), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(boost::asio::socket_base::max_listen_connections, error);
  error_code ignored;
  if (error) acceptor.close(ignored);
  return error;
}

}  // namespace

std::expected<tcp::acceptor, std::string> open_acceptor(boost::asio::io_context& context,
                                                        const std::string& host, std::uint16_t port) {
  const std::string name =
      (host.find(':') == std::string::npos ? host : "[" + host + "]") + ":" + std::to_string(port);
  error_code error;
  tcp::resolver resolver(context);
  const auto found = resolver.resolve(host, std::to_string(port),
                                      tcp::resolver::passive | tcp::resolver::numeric_service, error);
  if (error) return std::unexpected("cannot resolve " + name + ": " + error.message());
  const tcp::endpoint endpoint = *found.begin();
  tcp::acceptor acceptor(context);
  if (endpoint.address().is_unspecified()) {
    error = open_at(acceptor, {boost::asio::ip::address_v6::any(), port});
    if (!error) return acceptor;
    // Where the system has no IPv6 there is the other family alone.
    if (error == boost::asio::error::address_in_use || error == boost::asio::error::access_denied)
      return std::unexpected("cannot listen on " + name + ": " + error.message());
  }
  error = open_at(acceptor, endpoint);
  if (error) return std::unexpected("cannot listen on " + name + ": " + error.message());
  return acceptor;
}

std::string to_string(const tcp::endpoint& endpoint) {
  namespace ip = boost::asio::ip;
  if (endpoint.data()->sa_family == AF_UNIX) return "local:0";
  auto address = endpoint.address();
  if (address.is_v6() && address.to_v6().is_v4_mapped())
    address = ip::make_address_v4(ip::v4_mapped, address.to_v6());
  const auto host = address.to_string();
  return (address.is_v6() ? "[" + host + "]" : host) + ":" + std::to_string(endpoint.port());
}

}  // namespace quorate::net
