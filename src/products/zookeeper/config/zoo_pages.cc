#include "zookeeper/config/zoo_pages.h"

#include <algorithm>
#include <cctype>

#include "config/setting.h"
#include "zookeeper/config/zoo_security.h"

namespace quorate::server {
namespace {

net::Address address_of_pages(ZooProperties& properties, const std::string& host_key,
                              const std::string& port_key, std::uint16_t usual) {
  const std::string host = properties.host(host_key);
  return {host.empty() ? "0.0.0.0" : host,
          static_cast<std::uint16_t>(properties.number(port_key, usual, 0, UINT16_MAX))};
}

std::string command_url(ZooProperties& properties) {
  const std::string key = "admin.commandURL";
  if (!properties.has(key)) return "/commands";
  std::string url = properties.take(key);
  const auto plain = [](unsigned char c) {
    return std::isalnum(c) != 0 || std::string_view("/-._~").contains(static_cast<char>(c));
  };
  if (!url.starts_with('/') || !std::ranges::all_of(url, plain))
    properties.fail(key, "must be a path of letters, digits and -._~, as /commands is");
  url.erase(url.find_last_not_of('/') + 1);
  return url;
}

void read_admin_server(ZooProperties& properties, Keyspace& into) {
  net::Address address = address_of_pages(properties, "admin.serverAddress", "admin.serverPort", 8080);
  if (const std::string on = lower_case(properties.take("admin.enableServer")); on == "false" || on == "no")
    return;
  address.tls = properties.demands("admin.forceHttps");
  if (unifies(properties, "admin.portUnification", "ssl.quorum.") || address.tls)
    into.metrics_tls = read_admin_tls(properties, address.tls ? "admin.forceHttps" : "admin.portUnification");
  if (properties.demands("admin.needClientAuth") ||
      (!address.tls && into.metrics_tls && into.metrics_tls->verify))
    properties.warn("admin.needClientAuth", "without admin.forceHttps, anybody gets in by plain HTTP");
  into.listen_metrics.push_back(std::move(address));
  auto& tuning = into.zookeeper.tuning;
  tuning.command_url = command_url(properties);
  if (const auto idle = properties.number("admin.idleTimeout", 30'000); idle > 0)
    tuning.admin_idle_timeout = std::chrono::milliseconds(idle);
}

void read_metrics_provider(ZooProperties& properties, Keyspace& into) {
  const std::string key = "metricsProvider.className";
  const std::string provider = properties.take(key);
  if (!provider.contains("Prometheus")) {
    if (!provider.empty() && !provider.starts_with("org.apache.zookeeper.metrics.impl."))
      properties.warn(
          key, provider + " is not run here; the metrics are in mntr, and at /metrics of the AdminServer");
    return;
  }
  into.zookeeper.listen_prometheus.push_back(
      address_of_pages(properties, "metricsProvider.httpHost", "metricsProvider.httpPort", 7000));
  for (const std::string& secure : properties.left("metricsProvider.ssl."))
    properties.fail(secure, "is not supported, and ignoring it would serve the metrics in plain text");
}

}  // namespace

void read_zoo_pages(ZooProperties& properties, Keyspace& into) {
  into.zookeeper.metrics_may_fail = true;
  into.cors = split(properties.take("admin.cors"), ',');
  read_admin_server(properties, into);
  read_metrics_provider(properties, into);
}

}  // namespace quorate::server
