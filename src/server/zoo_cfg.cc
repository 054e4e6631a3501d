#include "server/zoo_cfg.h"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <set>
#include <sstream>
#include <utility>

#include <fmt/format.h>

#include "server/properties.h"
#include "server/section.h"
#include "server/setting.h"
#include "server/zoo_members.h"

namespace quorate::server {
namespace {

constexpr std::string_view server_prefix = "server.";

class ZooCfg {
 public:
  ZooCfg(const std::string& text, std::string file) : file_(std::move(file)), all_(parse_properties(text)) {
    for (auto& [key, property] : all_) places_[key] = fmt::format("{}:{}", file_, property.line);
  }

  Config read() {
    add_dynamic_file();
    config_.source = file_;
    config_.cluster = "zookeeper";
    config_.data = take("dataDir");
    if (config_.data.empty()) fail("dataDir", "is not set: the directory that holds the server's state");
    config_.log_directory = take("dataLogDir");
    if (config_.log_directory == config_.data) config_.log_directory.clear();
    if (!config_.log_directory.empty()) config_.log_directory += "/log";
    keyspace_.name = "zookeeper";
    keyspace_.model = "zookeeper";
    keyspace_.protocol = zookeepers_protocol;
    keyspace_.protocol_at_first = true;  // there is no key to name another that it was changed to
    read_quorum_tls();
    read_servers();
    read_client_ports();
    read_tls();
    read_limits();
    read_pages();
    tell_the_rest();
    for (const auto& address : keyspace_.listen) keyspace_.client_urls.push_back(net::to_url(address));
    config_.keyspaces.push_back(std::move(keyspace_));
    return std::move(config_);
  }

 private:
  [[noreturn]] void fail(const std::string& key, const std::string& why) const {
    const auto place = places_.find(key);
    throw Wrong{(place == places_.end() ? file_ : place->second) + ": " + key + ": " + why};
  }

  std::string take(const std::string& key) {
    const auto found = all_.find(key);
    if (found == all_.end()) return {};
    std::string value = std::move(found->second.value);
    all_.erase(found);
    return value;
  }
  template <class Number>
  Number number(const std::string& key, Number fallback, Number low, Number high) {
    const std::string text = take(key);
    if (text.empty()) return fallback;
    Number value{};
    const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
    if (error != std::errc() || end != text.data() + text.size() || value < low || value > high)
      fail(key, fmt::format("\"{}\" must be a whole number from {} to {}", text, low, high));
    return value;
  }
  bool flag(const std::string& key, bool fallback) {
    std::string text = take(key);
    std::ranges::transform(text, text.begin(), [](unsigned char c) { return std::tolower(c); });
    if (text.empty()) return fallback;
    if (text != "true" && text != "false" && text != "yes" && text != "no")
      fail(key, "\"" + text + "\" must be true or false");
    return text == "true" || text == "yes";
  }
  Duration milliseconds(const std::string& key, int fallback) {
    return std::chrono::milliseconds(std::max(0, number(key, fallback, -1, 86'400'000)));  // -1: the default
  }

  void add_dynamic_file() {
    const std::string name = take("dynamicConfigFile");
    if (name.empty()) return;
    std::ifstream file(name);
    std::ostringstream text;
    if (!file || !(text << file.rdbuf())) fail("dynamicConfigFile", name + " can not be read");
    for (auto& [key, property] : parse_properties(text.str())) {
      if (key == "version") continue;
      places_[key] = fmt::format("{}:{}", name, property.line);
      all_[key] = std::move(property);
    }
  }

  std::map<std::uint64_t, ZooServer> server_lines() {
    std::map<std::uint64_t, ZooServer> servers;
    for (auto at = all_.begin(); at != all_.end();) {
      const std::string key = at->first;
      if (!key.starts_with(server_prefix)) {
        ++at;
        continue;
      }
      std::uint64_t id = 0;
      const char* end = key.data() + key.size();
      const auto parsed = std::from_chars(key.data() + server_prefix.size(), end, id);
      if (parsed.ec != std::errc() || parsed.ptr != end || id > highest_server_number)
        fail(key, fmt::format("a server has a number from 0 to {}", highest_server_number));
      auto server = parse_zoo_server(at->second.value);
      if (!server) fail(key, server.error());
      if (server->has_more) warn(key, "of its addresses only the first is used");
      server->peer.tls = config_.peer_tls.has_value();
      servers[id] = std::move(*server);
      at = all_.erase(at);
    }
    return servers;
  }

  std::uint64_t my_id(const std::map<std::uint64_t, ZooServer>& servers) const {
    const std::string name = config_.data + "/myid";
    std::ifstream file(name);
    std::string line;
    if (!std::getline(file, line)) {
      throw Wrong{
          fmt::format("{}: can not be read; of the {} servers in {} it says which one this is, by its number",
                      name, servers.size(), file_)};
    }
    const auto text = trimmed(line);
    std::uint64_t id = 0;
    const auto parsed = std::from_chars(text.begin(), text.end(), id);
    const bool is_number = parsed.ec == std::errc() && parsed.ptr == text.end();
    if (!is_number || !servers.contains(id))
      throw Wrong{fmt::format("{}:1: \"{}\" is not the number of a server in {}", name, text, file_)};
    return id;
  }

  void read_servers() {
    const auto servers = server_lines();
    const bool ensemble = servers.size() >= (flag("standaloneEnabled", true) ? 2U : 1U);
    std::uint64_t mine = servers.empty() ? 1 : servers.begin()->first;
    if (servers.size() >= 2) mine = my_id(servers);
    config_.id = id_of_server(mine);
    keyspace_.zookeeper.reconfig = flag("reconfigEnabled", false);
    for (const auto& [id, line] : servers) {
      if (ensemble) keyspace_.zookeeper.servers += fmt::format("{}={}\n", key_of(id), to_string(line));
      if (line.observer) config_.observers.insert(id_of_server(id));
      config_.members[id_of_server(id)] = {
          .name = key_of(id), .peer_urls = {net::to_url(line.peer)}, .client_urls = {}};
    }
    if (!servers.empty() && config_.observers.size() == servers.size())
      fail(key_of(servers.begin()->first), "all servers are observers: none has a vote");
    read_peer_type();
    if (const auto own = servers.find(mine); own != servers.end()) {
      if (own->second.client) keyspace_.listen.push_back(*own->second.client);
      if (ensemble) config_.listen_peers = {own->second.peer};
    }
    config_.name = key_of(mine);
    auto& own = config_.members[config_.id];
    own.name = config_.name;
    if (!ensemble) own.peer_urls.clear();  // ZooKeeper runs by itself then, too
    config_.peer_urls = own.peer_urls;
    keyspace_.zookeeper.server = static_cast<std::uint8_t>(config_.id.value);
    if (flag("quorumListenOnAllIPs", false)) {
      for (auto& address : config_.listen_peers) address.host = "0.0.0.0";
    }
  }
  // It repeats what the list of servers says of this one. Where they differ, the list counts.
  void read_peer_type() {
    const std::string type = take("peerType");
    if (type.empty()) return;
    if (type != "observer" && type != "participant")
      fail("peerType", "\"" + type + "\" must be observer or participant");
    const bool observes = config_.observers.contains(config_.id);
    if ((type == "observer") != observes)
      warn("peerType", fmt::format("{} says that this server {} vote, and that counts",
                                   key_of(server_number(config_.id)), observes ? "has no" : "has a"));
  }
  static std::string key_of(std::uint64_t id) { return std::string(server_prefix) + std::to_string(id); }

  void read_client_ports() {
    const auto read_port = [&](const std::string& port_key, const std::string& address_key, bool tls) {
      const auto port = number<std::uint16_t>(port_key, 0, 0, 65535);
      std::string host = take(address_key);
      if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
      if (port == 0 && !host.empty()) fail(address_key, "is set, and " + port_key + " is not");
      if (port != 0) keyspace_.listen.push_back({host.empty() ? "0.0.0.0" : host, port, tls});
    };
    const auto from_line = std::exchange(keyspace_.listen, {});
    read_port("clientPort", "clientPortAddress", false);
    if (keyspace_.listen.empty()) keyspace_.listen = from_line;
    read_port("secureClientPort", "secureClientPortAddress", true);
    if (keyspace_.listen.empty()) fail("clientPort", "is not set: where clients connect, usually 2181");
  }

  // `prefix` is "ssl." for clients and "ssl.quorum." for links between servers. `asker` is the key that needs
  // it.
  tls::Settings read_stores(const std::string& prefix, const std::string& asker, bool always_trust) {
    const auto pem = [&](const std::string& store) {
      const std::string key = prefix + store + ".location";
      std::string file = take(key);
      const std::string type = take(prefix + store + ".type");
      if (file.empty()) fail(key, "is not set, and " + asker + " needs it");
      if (!file.ends_with(".pem") && type != "PEM" && type != "pem")
        fail(key, file + " is no .pem file; `openssl pkcs12 -nodes` makes one of a PKCS12 store");
      return file;
    };
    std::string wanted = take(prefix + "clientAuth");
    std::ranges::transform(wanted, wanted.begin(), [](unsigned char c) { return std::tolower(c); });
    tls::Settings tls;
    tls.verify = wanted.empty() || wanted == "need";
    if (wanted == "want") warn(prefix + "clientAuth", "clients are asked for no certificate");
    if (!tls.verify && wanted != "want" && wanted != "none")
      fail(prefix + "clientAuth", "must be need, want or none");
    tls.names.certificate = tls.names.key = prefix + "keyStore.location";
    tls.names.ca = prefix + "trustStore.location";
    tls.certificate = tls.key = pem("keyStore");
    if (tls.verify || always_trust) tls.ca = pem("trustStore");
    return tls;
  }
  void read_quorum_tls() {
    if (flag("sslQuorum", false)) config_.peer_tls = read_stores("ssl.quorum.", "sslQuorum", true);
  }
  void read_tls() {
    if (std::ranges::any_of(keyspace_.listen, &net::Address::tls))
      keyspace_.tls = read_stores("ssl.", "secureClientPort", false);
  }

  void read_limits() {
    Zookeeper& zookeeper = keyspace_.zookeeper;
    zookeeper.tick = milliseconds("tickTime", 2000);
    if (zookeeper.tick == Duration::zero()) fail("tickTime", "must be above 0");
    zookeeper.min_session_timeout = milliseconds("minSessionTimeout", 0);
    zookeeper.max_session_timeout = milliseconds("maxSessionTimeout", 0);
    const Duration least = zookeeper.min_session_timeout == Duration::zero() ? 2 * zookeeper.tick
                                                                             : zookeeper.min_session_timeout;
    const Duration most = zookeeper.max_session_timeout == Duration::zero() ? 20 * zookeeper.tick
                                                                            : zookeeper.max_session_timeout;
    if (least > most) fail("minSessionTimeout", "must not be above maxSessionTimeout");
    zookeeper.max_client_connections = number<std::uint64_t>("maxClientCnxns", 60, 0, 1'000'000);
    zookeeper.max_request_bytes =
        number<std::uint64_t>("jute.maxbuffer", zookeeper.max_request_bytes, 1024, largest_request_bytes);
    zookeeper.words = split(take("4lw.commands.whitelist"), ',');
    zookeeper.words.emplace_back("srvr");  // ZooKeeper always allows it: `zkServer.sh status` asks it
    zookeeper.super_digest = take("DigestAuthenticationProvider.superDigest");
    zookeeper.skip_acl = flag("skipACL", false);
    zookeeper.enforce_quota = flag("enforceQuota", false);
  }

  void read_pages() {
    keyspace_.zookeeper.metrics_may_fail = true;
    const auto add = [&](const std::string& host, std::uint16_t port) {
      keyspace_.listen_metrics.push_back({host.empty() ? "0.0.0.0" : host, port});
    };
    const std::string host = take("admin.serverAddress");
    const auto port = number<std::uint16_t>("admin.serverPort", 8080, 1, 65535);
    if (flag("admin.enableServer", true)) add(host, port);
    const std::string provider = take("metricsProvider.className");
    const std::string metrics_host = take("metricsProvider.httpHost");
    const auto metrics_port = number<std::uint16_t>("metricsProvider.httpPort", 7000, 1, 65535);
    if (provider.contains("Prometheus")) add(metrics_host, metrics_port);
  }

  void warn(const std::string& key, const std::string& why) {
    config_.warnings.push_back(places_.at(key) + ": " + key + ": " + why);
  }

  // What changes the promises that clients or operators count on is a warning each.
  void tell_the_rest() {
    const auto on = [&](const std::string& key) {
      const auto found = all_.find(key);
      return found != all_.end() && found->second.value != "false" && found->second.value != "no";
    };
    for (const char* key : {"sessionRequireClientSASLAuth", "enforce.auth.enabled"}) {
      if (on(key))
        fail(key,
             "is not supported, and ignoring it would let every client in; use secureClientPort or access "
             "lists");
    }
    if (on("readonlymode.enabled")) warn("readonlymode.enabled", "a server without a quorum serves no reads");
    if (on("portUnification")) warn("portUnification", "a port speaks TLS, or does not");
    if (all_.contains("forceSync") && !on("forceSync"))
      warn("forceSync", "every change is written to disk before it is answered");
    std::string rest;
    for (const auto& [key, property] : all_) {
      if (key.starts_with("group.") || key.starts_with("weight.")) {
        warn(key, "a majority of the servers decides; groups and weights do not count");
      } else if (key.starts_with("authProvider.") || key.starts_with("quorum.auth.")) {
        warn(key, "SASL authentication is not supported");
      } else {
        rest += (rest.empty() ? "" : ", ") + key;
      }
    }
    if (!rest.empty()) config_.notes.push_back(file_ + ": without effect here: " + rest);
  }

  std::string file_;
  std::map<std::string, Property> all_;  // what was not asked for yet
  std::map<std::string, std::string> places_;
  Config config_;
  Keyspace keyspace_;
};

}  // namespace

bool is_zoo_cfg(const std::string& text) {
  const auto all = parse_properties(text);
  const bool toml_like =
      std::ranges::any_of(all, [](const auto& each) { return each.first.starts_with('['); });
  return !toml_like && std::ranges::any_of(all, [](const auto& each) {
    return each.first == "dataDir" || each.first == "clientPort" || each.first == "tickTime" ||
           each.first.starts_with(server_prefix);
  });
}

std::expected<Config, std::string> parse_zoo_cfg(const std::string& text, const std::string& file_name) {
  try {
    return ZooCfg(text, file_name).read();
  } catch (const Wrong& wrong) {
    return std::unexpected(one_line(wrong.words));
  }
}

}  // namespace quorate::server
