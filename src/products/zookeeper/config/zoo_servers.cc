#include "zookeeper/config/zoo_servers.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include <fmt/format.h>

#include "config/setting.h"

namespace quorate::server {
namespace {

std::optional<std::uint16_t> port_of(std::string_view text) {
  std::uint16_t port = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), port);
  if (error != std::errc() || end != text.data() + text.size() || port == 0) return std::nullopt;
  return port;
}

}  // namespace

std::expected<ZooServer, std::string> parse_zoo_server(std::string_view text) {
  const auto wrong = [&] {
    return std::unexpected("\"" + std::string(text) +
                           "\" must be host:port:port, such as zk1:2888:3888, perhaps with :observer");
  };
  ZooServer server;
  const auto parts = split(text, ';');
  if (parts.empty()) return wrong();
  const auto addresses = split(parts[0], '|');
  server.has_more = addresses.size() > 1;
  std::string_view rest = addresses.empty() ? std::string_view() : addresses[0];
  const bool bracketed = rest.starts_with('[') && rest.contains(']');
  const auto host_end = bracketed ? rest.find(']') + 1 : std::min(rest.find(':'), rest.size());
  server.peer.host = trimmed(bracketed ? rest.substr(1, host_end - 2) : rest.substr(0, host_end));
  const auto ports = split(rest.substr(host_end), ':');
  const auto port = port_of(ports.empty() ? "" : ports[0]);
  const auto election = port_of(ports.size() < 2 ? "" : ports[1]);
  if (server.peer.host.empty() || !port || !election || ports.size() > 3) return wrong();
  server.peer.port = *port;
  server.election_port = *election;
  std::string role = ports.size() == 3 ? ports[2] : "participant";
  std::ranges::transform(role, role.begin(), [](unsigned char c) { return std::tolower(c); });
  server.observer = role == "observer";
  if (!server.observer && role != "participant") return wrong();
  if (parts.size() == 1) return server;
  const bool port_alone = parts[1].find(':') == std::string::npos;
  auto client = net::parse_address(port_alone ? "0.0.0.0:" + parts[1] : parts[1]);
  if (!client) return std::unexpected(client.error());
  server.client = std::move(*client);
  return server;
}

std::string to_string(const ZooServer& server) {
  return fmt::format("{}:{}:{}{}", net::to_string(server.peer), server.election_port,
                     server.observer ? "observer" : "participant",
                     server.client ? ";" + net::to_string(*server.client) : "");
}

}  // namespace quorate::server
