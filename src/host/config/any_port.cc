#include "config/any_port.h"

#include <algorithm>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>
#include <boost/asio/ip/v6_only.hpp>

namespace quorate::server {
namespace {

using boost::asio::ip::tcp;
using Addresses = std::vector<net::Address>;

class Ports {
 public:
  // Gives the addresses that got a port.
  Addresses choose(Addresses& listen) {
    Addresses chosen;
    for (auto& address : listen) {
      if (!net::wants_any_port(address)) continue;
      address.port = reserve();
      chosen.push_back(address);
    }
    return chosen;
  }

 private:
  // The system gives a bound port to nobody who asks for any. A listener can still bind it, because this
  // socket does not listen.
  std::uint16_t reserve() {
    auto& socket = held_.emplace_back(context_);
    boost::system::error_code no_v6;
    socket.open(tcp::v6(), no_v6);
    no_v6 ? socket.open(tcp::v4()) : socket.set_option(boost::asio::ip::v6_only(false));
    socket.bind({no_v6 ? tcp::v4() : tcp::v6(), 0});
    socket.set_option(tcp::socket::reuse_address(true));
    return socket.local_endpoint().port();
  }

  boost::asio::io_context context_;
  std::vector<tcp::socket> held_;
};

// A URL with port 0 stands for the ports chosen for its host, or else for all chosen ports of its scheme.
std::expected<void, std::string> advertise(std::vector<std::string>& urls, const Addresses& chosen) {
  std::vector<std::string> told;
  const auto tell = [&told](const std::string& url) {
    if (std::ranges::find(told, url) == told.end()) told.push_back(url);
  };
  for (const auto& url : urls) {
    const auto address = net::parse_own_address(url);
    if (!address || !net::wants_any_port(*address)) {
      tell(url);
      continue;
    }
    Addresses meant = chosen;
    std::erase_if(meant, [&](const auto& each) { return each.tls != address->tls; });
    if (meant.empty())
      return std::unexpected("can not advertise " + url + ": no listen address like it has port 0");
    if (std::ranges::count(meant, address->host, &net::Address::host) != 0)
      std::erase_if(meant, [&](const auto& each) { return each.host != address->host; });
    for (const auto& each : meant) tell(net::to_url({address->host, each.port, each.tls}));
  }
  urls = std::move(told);
  return {};
}

std::expected<void, std::string> choose_all(Config& config, Ports& ports) {
  for (auto& keyspace : config.keyspaces) {
    ports.choose(keyspace.listen_metrics);
    ports.choose(keyspace.zookeeper.listen_prometheus);
    if (auto told = advertise(keyspace.client_urls, ports.choose(keyspace.listen)); !told) return told;
  }
  const auto chosen = ports.choose(config.listen_peers);
  for (const auto& address : chosen) config.notes.push_back("listening for peers on " + net::to_url(address));
  if (const auto own = config.members.find(config.id); own != config.members.end()) {
    if (auto told = advertise(own->second.peer_urls, chosen); !told) return told;
  }
  return advertise(config.peer_urls, chosen);
}

}  // namespace

std::expected<std::shared_ptr<void>, std::string> choose_ports(Config& config) try {
  auto ports = std::make_shared<Ports>();
  if (auto chosen = choose_all(config, *ports); !chosen) return std::unexpected(chosen.error());
  return ports;
} catch (const boost::system::system_error& error) {
  return std::unexpected("can not find a free port: " + error.code().message());
}

}  // namespace quorate::server
