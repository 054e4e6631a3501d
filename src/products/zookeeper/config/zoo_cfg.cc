#include "zookeeper/config/zoo_cfg.h"

#include <algorithm>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <utility>

#include <fmt/format.h>

#include "config/keyspace_text.h"
#include "config/reachable.h"
#include "config/section.h"
#include "config/setting.h"
#include "config/site.h"
#include "zookeeper/config/properties.h"
#include "zookeeper/config/zoo_groups.h"
#include "zookeeper/config/zoo_pages.h"
#include "zookeeper/config/zoo_properties.h"
#include "zookeeper/config/zoo_security.h"
#include "zookeeper/config/zoo_server_logins.h"
#include "zookeeper/config/zoo_tuning.h"
#include "zookeeper/service/zoo_members.h"

namespace quorate::server {
namespace {

constexpr std::string_view server_prefix = "server.";

class ZooCfg {
 public:
  ZooCfg(const std::string& text, const std::string& file) : all_(text, file) {}

  Config read() {
    config_.source = all_.file();
    config_.cluster = "zookeeper";
    config_.zoo_cfg = true;
    keyspace_.name = "zookeeper";
    keyspace_.model = "zookeeper";
    keyspace_.protocol = zookeepers_protocol;
    keyspace_.protocol_at_first = true;  // there is no key to name another that it was changed to
    read_directories();
    read_zoo_pages(all_, keyspace_);
    config_.peer_tls = read_quorum_tls(all_);
    read_servers();
    read_server_logins(all_, config_);
    read_client_ports();
    read_groups_and_tuning();
    read_zoo_access(all_, keyspace_.zookeeper);
    read_timeouts();
    read_limits();
    read_place();
    tell_the_rest();
    for (const auto& address : keyspace_.listen) keyspace_.client_urls.push_back(net::to_url(address));
    config_.keyspaces.push_back(std::move(keyspace_));
    settle_at_site(config_);
    return std::move(config_);
  }

 private:
  void read_directories() {
    config_.data = all_.take("dataDir");
    if (config_.data.empty()) all_.fail("dataDir", "is not set: the directory that holds the server's state");
    Zookeeper& zookeeper = keyspace_.zookeeper;
    const std::string log = zookeeper.data_log_directory = all_.take("dataLogDir");
    if (!log.empty() && log != config_.data) config_.log_directory = log + "/log";
    zookeeper.trust_empty_snapshot = all_.flag("snapshot.trust.empty");
    zookeeper.ttl_of_353 = all_.flag("emulate353TTLNodes");
    if (!all_.flag("extendedTypesEnabled")) zookeeper.ttl_of_353 = false;

    // Both keep a server from starting empty when its disk is not mounted.
    const auto exists = [](const std::string& path) {
      std::error_code ignored;
      return std::filesystem::exists(path, ignored);
    };
    if (!all_.flag("datadir.autocreate", true)) {
      for (const std::string& directory : {config_.data, log}) {
        if (!directory.empty() && !exists(directory))
          all_.fail("datadir.autocreate", "is off, and " + directory + " does not exist");
      }
    }
    if (!all_.flag("db.autocreate", true) && !exists(config_.data + "/identity") &&
        !exists(config_.data + "/version-2") && !exists(config_.data + "/initialize")) {
      all_.fail("db.autocreate", "is off, and " + config_.data +
                                     " holds no data. For a new server, create the file initialize there");
    }
  }

  std::map<std::uint64_t, ZooServer> server_lines() {
    std::map<std::uint64_t, ZooServer> servers;
    for (const std::string& key : all_.left(std::string(server_prefix))) {
      std::uint64_t id = 0;
      const char* end = key.data() + key.size();
      const auto parsed = std::from_chars(key.data() + server_prefix.size(), end, id);
      if (parsed.ec != std::errc() || parsed.ptr != end || id > highest_server_number)
        all_.fail(key, fmt::format("a server has a number from 0 to {}", highest_server_number));
      auto server = parse_zoo_server(all_.take(key));
      if (!server) all_.fail(key, server.error());
      if (server->has_more) all_.warn(key, "of its addresses only the first is used");
      server->peer.tls = config_.peer_tls && config_.peer_tls->always_dials;
      servers[id] = std::move(*server);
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
                      name, servers.size(), all_.file())};
    }
    const auto text = trimmed(line);
    std::uint64_t id = 0;
    const auto parsed = std::from_chars(text.begin(), text.end(), id);
    const bool is_number = parsed.ec == std::errc() && parsed.ptr == text.end();
    if (!is_number || !servers.contains(id))
      throw Wrong{fmt::format("{}:1: \"{}\" is not the number of a server in {}", name, text, all_.file())};
    return id;
  }

  void read_servers() {
    const auto servers = server_lines();
    const bool ensemble = servers.size() >= (all_.flag("standaloneEnabled", true) ? 2U : 1U);
    std::uint64_t mine = servers.empty() ? 1 : servers.begin()->first;
    if (servers.size() >= 2) mine = my_id(servers);
    config_.id = id_of_server(mine);
    keyspace_.zookeeper.reconfig = all_.flag("reconfigEnabled");
    for (const auto& [id, line] : servers) {
      if (ensemble) keyspace_.zookeeper.servers += fmt::format("{}={}\n", key_of(id), to_string(line));
      if (line.observer) config_.observers.insert(id_of_server(id));
      config_.members[id_of_server(id)] = {
          .name = key_of(id), .peer_urls = {net::to_url(line.peer)}, .client_urls = {}};
    }
    if (!servers.empty() && config_.observers.size() == servers.size())
      all_.fail(key_of(servers.begin()->first), "all servers are observers: none has a vote");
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
    if (all_.flag("quorumListenOnAllIPs")) {
      for (auto& address : config_.listen_peers) address.host = "0.0.0.0";
    }
  }
  // It repeats what the list of servers says of this one. Where they differ, the list counts.
  void read_peer_type() {
    const std::string type = lower_case(all_.take("peerType"));
    if (type.empty()) return;
    if (type != "observer" && type != "participant")
      all_.fail("peerType", "\"" + type + "\" must be observer or participant");
    const bool observes = config_.observers.contains(config_.id);
    if ((type == "observer") != observes)
      all_.warn("peerType", fmt::format("{} says that this server {} vote, and that counts",
                                        key_of(server_number(config_.id)), observes ? "has no" : "has a"));
  }
  static std::string key_of(std::uint64_t id) { return std::string(server_prefix) + std::to_string(id); }

  std::optional<net::Address> client_port(const std::string& key, bool tls) {
    const std::string host = all_.host(key + "Address");
    const std::int32_t number = all_.number(key, -1, 0, UINT16_MAX);
    if (number == -1 && !host.empty()) all_.fail(key + "Address", "is set, and " + key + " is not");
    if (number == -1) return std::nullopt;
    return net::Address{host.empty() ? "0.0.0.0" : host, static_cast<std::uint16_t>(number), tls};
  }

  void read_client_ports() {
    auto plain = client_port("clientPort", false);
    auto secure = client_port("secureClientPort", true);
    // Port 0 is any free one since ZooKeeper 3.9, and was none before. A port that was closed must stay so.
    const bool another = (plain && plain->port != 0) || !keyspace_.listen.empty();
    if (secure && secure->port == 0 && (another || !all_.has("ssl.keyStore.location"))) secure.reset();
    if (plain && plain->port == 0 && secure) {
      all_.warn("clientPort",
                "0 opens no port beside secureClientPort; ZooKeeper 3.9 would take any free one");
      plain.reset();
    }
    // A clientPort without an address must not open what the server's line keeps to one address.
    auto& listen = keyspace_.listen;
    const auto yields = [&](const net::Address& keys) {
      return !listen.empty() && (keys.port == 0 || (listen[0].port == keys.port && is_wildcard(keys.host)));
    };
    if (plain && !yields(*plain)) listen = {*plain};
    keyspace_.tls_on_plain_ports = !listen.empty() && unifies(all_, "client.portUnification", "ssl.");
    if (secure) listen.push_back(*secure);
    if (listen.empty()) all_.fail("clientPort", "is not set: where clients connect, usually 2181");
    if (secure || keyspace_.tls_on_plain_ports)
      keyspace_.tls =
          read_zoo_tls(all_, ZooPort::clients, secure ? "secureClientPort" : "client.portUnification");
  }

  void read_groups_and_tuning() {
    std::vector<std::uint64_t> voters;
    for (const auto& [id, member] : config_.members) {
      if (!config_.listen_peers.empty() && !config_.observers.contains(id))
        voters.push_back(server_number(id));
    }
    check_zoo_groups(all_, voters);
    read_zoo_tuning(all_, voters.size(), keyspace_.zookeeper.tuning);
  }

  void read_timeouts() {
    Zookeeper& zookeeper = keyspace_.zookeeper;
    constexpr std::int32_t most_ticks = 20;
    const std::int32_t tick = all_.number("tickTime", 3000, 1, INT32_MAX / most_ticks);
    const auto timeout = [&](const char* key, std::int32_t ticks) {
      const std::int32_t told = all_.number(key, -1);
      return std::chrono::milliseconds(told == -1 ? ticks * tick : std::max(told, 1));
    };
    zookeeper.tick = std::chrono::milliseconds(tick);
    zookeeper.min_session_timeout = timeout("minSessionTimeout", 2);
    zookeeper.max_session_timeout = timeout("maxSessionTimeout", most_ticks);
    if (zookeeper.min_session_timeout > zookeeper.max_session_timeout)
      all_.fail("minSessionTimeout", "must not be above maxSessionTimeout");
  }

  void read_limits() {
    Zookeeper& zookeeper = keyspace_.zookeeper;
    const auto count = [&](const char* key, std::int32_t fallback) {  // 0 and below: any number
      return static_cast<std::uint64_t>(std::max(0, all_.number(key, fallback)));
    };
    zookeeper.max_client_connections = count("maxClientCnxns", 60);
    zookeeper.max_connections = count("maxCnxns", 0);
    const auto bytes = static_cast<std::uint64_t>(all_.number("jute.maxbuffer", 0xfffff, 1));
    if (bytes > largest_request_bytes)
      all_.warn("jute.maxbuffer", fmt::format("a request has at most {} bytes here", largest_request_bytes));
    zookeeper.max_request_bytes = std::min(bytes, largest_request_bytes);
    zookeeper.max_stored_bytes = bytes;
    zookeeper.words = split(all_.take("4lw.commands.whitelist"), ',');
    zookeeper.words.emplace_back("srvr");  // ZooKeeper always allows it: `zkServer.sh status` asks it
    zookeeper.enforce_quota = all_.flag("enforceQuota");
  }

  // Quorate's own keys, which ZooKeeper ignores.
  void read_place() {
    Site& site = config_.site;
    site.region = trimmed(all_.take("quorate.region"));
    if (!site.region.empty() && !is_node_name(site.region)) all_.fail("quorate.region", no_plain_name);
    const std::string priority(trimmed(all_.take("quorate.priority")));
    const char* end = priority.data() + priority.size();
    const auto parsed = std::from_chars(priority.data(), end, site.priority);
    if (!priority.empty() &&
        (parsed.ec != std::errc() || parsed.ptr != end || site.priority > highest_priority))
      all_.fail("quorate.priority", fmt::format("must be a whole number from 0 to {}", highest_priority));
    const std::string witness = lower_case(std::string(trimmed(all_.take("quorate.witness"))));
    if (!witness.empty() && witness != "true" && witness != "false")
      all_.fail("quorate.witness", "must be true or false");
    site.witness = witness == "true";
    if (site.witness && site.priority != 0) all_.fail("quorate.priority", witness_has_no_priority);
  }

  // What changes the promises that clients or operators count on is a warning each.
  void tell_the_rest() {
    if (all_.take("forceSync") == "no")
      all_.warn("forceSync", "every change is written to disk before it is answered");
    std::string rest;
    for (const std::string& key : all_.left()) {
      if (key == "oraclePath") {
        all_.warn(key, "a majority of the servers decides; no oracle is asked");
      } else {
        rest += (rest.empty() ? "" : ", ") + key;
      }
    }
    config_.warnings = all_.warnings();
    if (!rest.empty()) config_.notes.push_back(all_.file() + ": without effect here: " + rest);
  }

  ZooProperties all_;  // what was not asked for yet
  Config config_;
  Keyspace keyspace_;
};

}  // namespace

bool is_zoo_cfg(const std::string& text) {
  bool theirs = false;
  for (const auto& [key, property] : parse_properties(text)) {
    const bool is_table = key.starts_with('[');
    if (is_table && (key + property.value).contains("keyspace")) return false;
    theirs = theirs || ZooProperties::is_known(key);
  }
  return theirs;
}

std::expected<Config, std::string> parse_zoo_cfg(const std::string& text, const std::string& file_name) {
  try {
    return ZooCfg(text, file_name).read();
  } catch (const Wrong& wrong) {
    return std::unexpected(one_line(wrong.words));
  }
}

}  // namespace quorate::server
