#include "cli/dev/dev_plan.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>

#include <arpa/inet.h>
#include <boost/json.hpp>
#include <fcntl.h>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <unistd.h>

#include "config/config.h"
#include "process/cores.h"
#include "registry/registry.h"
#include "server/logless.h"

namespace quorate::cli {
namespace {

namespace fs = std::filesystem;

// Who starts a node again may stand in another folder.
std::string absolute(const std::string& path) { return fs::absolute(path).lexically_normal().string(); }

std::string local(std::uint16_t port) { return "127.0.0.1:" + std::to_string(port); }

// Binds 127.0.0.1:port (0: any) for a moment; the port, or nothing if it is taken.
std::optional<std::uint16_t> try_port(std::uint16_t port) {
  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (socket < 0) return std::nullopt;
  const int on = 1;
  ::setsockopt(socket, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  address.sin_port = htons(port);
  socklen_t size = sizeof address;
  const bool bound = ::bind(socket, reinterpret_cast<sockaddr*>(&address), size) == 0 &&
                     ::listen(socket, 1) == 0 &&
                     ::getsockname(socket, reinterpret_cast<sockaddr*>(&address), &size) == 0;
  ::close(socket);
  return bound ? std::optional(ntohs(address.sin_port)) : std::nullopt;
}

class Ports {
 public:
  std::uint16_t take(std::uint32_t wanted) {
    if (wanted != 0 && wanted <= 65535 && !taken_.contains(static_cast<std::uint16_t>(wanted)) &&
        try_port(static_cast<std::uint16_t>(wanted))) {
      return *taken_.insert(static_cast<std::uint16_t>(wanted)).first;
    }
    for (int attempts = 0; attempts < 100; ++attempts) {
      const auto port = try_port(0);
      if (port && taken_.insert(*port).second) return *port;
    }
    return 0;
  }

 private:
  std::set<std::uint16_t> taken_;
};

std::uint16_t port_of(const boost::json::value& text) {
  const std::string address(text.as_string());
  return static_cast<std::uint16_t>(std::stoul(address.substr(address.rfind(':') + 1)));
}

// The ports clients know by heart: P, P+20000, P+30000, then further on.
std::uint32_t usual_client_port(std::uint16_t first, std::size_t node) {
  if (node == 0) return first;
  return first + 10'000U * static_cast<std::uint32_t>(node + 1);
}

// A file of this user's, for what programs keep between their runs (XDG Base Directory Specification).
fs::path note_of_cluster() {
  const char* state = std::getenv("XDG_STATE_HOME");
  const char* home = std::getenv("HOME");
  if (state != nullptr && *state == '/') return fs::path(state) / "quorate" / "dev-cluster";
  if (home != nullptr && *home == '/') return fs::path(home) / ".local/state/quorate/dev-cluster";
  return {};
}

std::expected<void, std::string> set_regions(const DevOptions& options, DevPlan& plan) {
  constexpr std::size_t most_nodes = 9;
  if (options.regions.empty()) return {};
  auto regions = parse_regions(options.regions);
  if (!regions) return std::unexpected("--regions: " + regions.error());
  const std::size_t nodes = !plan.nodes.empty() ? plan.nodes.size() : options.nodes;
  if (nodes != 0 && nodes != regions->size())
    return std::unexpected(fmt::format("--regions must name one region for each of the {} nodes", nodes));
  if (regions->size() > most_nodes) return std::unexpected("--regions must name at most 9 regions");
  plan.regions = *std::move(regions);
  return {};
}

// Each node holds back what it receives for half of the round trip.
std::string site_keys(const DevPlan& plan, const DevNode& node) {
  if (plan.regions.empty() || plan.regions.size() != plan.nodes.size()) return {};
  const Region here = plan.regions.at(node.id - 1);
  std::string delays;
  for (const auto& other : plan.nodes) {
    if (other.id == node.id) continue;
    const Duration delay = round_trip(here, plan.regions.at(other.id - 1)) / 2;
    delays += fmt::format("{}\"{}={}us\"", delays.empty() ? "" : ", ", other.id, delay / 1us);
  }
  return fmt::format("region = \"{}\"\ndelays = [{}]\n", here.name(), delays);
}

}  // namespace

std::expected<DevPlan, std::string> read_cluster_file(const std::string& directory) {
  DevPlan plan;
  plan.directory = directory;
  std::ifstream file(plan.cluster_file());
  if (!file) return plan;
  std::ostringstream text;
  text << file.rdbuf();
  try {
    const auto root = boost::json::parse(text.str());
    plan.protocol = std::string(root.at("protocol").as_string());
    plan.tls = root.as_object().contains("cacert");
    plan.verifiable = root.as_object().contains("verifiable");
    if (const auto* shards = root.as_object().if_contains("shards"))
      plan.shards = boost::json::serialize(*shards);
    if (const auto* model = root.as_object().if_contains("model"))
      plan.model = std::string(model->as_string());
    for (const auto& node : root.at("nodes").as_array()) {
      plan.nodes.push_back({.id = node.at("id").to_number<std::uint64_t>(),
                            .pid = 0,
                            .client = port_of(node.at("client")),
                            .peer = port_of(node.at("peer")),
                            .data = std::string(node.at("data").as_string())});
      if (const auto* dns = node.as_object().if_contains("dns")) plan.nodes.back().dns = port_of(*dns);
      if (const auto* region = node.as_object().if_contains("region"))
        plan.regions.push_back(parse_regions(std::string(region->as_string())).value().front());
    }
  } catch (const std::exception& error) {
    return std::unexpected(plan.cluster_file() + " is damaged (" + error.what() +
                           "); remove it and name the number of nodes again");
  }
  return plan;
}

std::uint16_t usual_port(const std::string& model) {
  if (model == "zookeeper") return 2181;
  if (model == "consul") return 8500;
  if (model == "redis") return 6379;
  return model == "ethereum" ? 8545 : 2379;
}

std::string lock_file(const std::string& directory) { return directory + "/dev.lock"; }

bool is_running(const std::string& directory) {
  const int descriptor = ::open(lock_file(directory).c_str(), O_RDONLY | O_CLOEXEC);
  if (descriptor < 0) return false;
  const bool held = ::flock(descriptor, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
  ::close(descriptor);
  return held;
}

void remember_cluster(const std::string& directory) {
  const fs::path note = note_of_cluster();
  std::error_code error;
  const fs::path where = fs::absolute(directory, error);
  if (note.empty() || error) return;
  fs::create_directories(note.parent_path(), error);
  std::ofstream(note, std::ios::trunc)
      << where.string() << '\n';  // where that fails, --endpoints is to be typed
}

std::string remembered_cluster() {
  std::ifstream note(note_of_cluster());
  std::string directory;
  std::getline(note, directory);
  return directory;
}

std::expected<DevPlan, std::string> make_plan(const DevOptions& options) {
  auto plan = read_cluster_file(options.directory);
  if (!plan) return plan;
  const std::size_t found = plan->nodes.size();
  if (found != 0 && options.nodes != 0 && options.nodes != found) {
    return std::unexpected(
        fmt::format("{} holds a cluster of {} nodes; leave --nodes out, or use another --data",
                    options.directory, found));
  }
  if (found != 0 && !options.protocol.empty() && options.protocol != plan->protocol) {
    return std::unexpected(
        fmt::format("{} holds a cluster of protocol {}; leave --protocol out, or use another --data",
                    options.directory, plan->protocol));
  }
  if (found != 0 && !options.model.empty() && options.model != plan->model) {
    return std::unexpected(
        fmt::format("{} holds a cluster with the model {}; leave --model out, or use another --data",
                    options.directory, plan->model));
  }
  if (found != 0 && options.tls && !plan->tls) {
    return std::unexpected(fmt::format(
        "{} holds a cluster without TLS; leave --tls out, or use another --data", options.directory));
  }
  if (auto set = set_regions(options, *plan); !set) return std::unexpected(set.error());
  if (found == 0) {
    plan->tls = options.tls;
    plan->protocol = options.protocol.empty() ? "raft" : options.protocol;
    if (!options.model.empty()) plan->model = options.model;
    const auto protocol = registry::find(plan->protocol);
    const server::Logless* logless = server::find_logless(plan->protocol);
    if (!protocol && logless == nullptr) return std::unexpected(protocol.error());
    const std::size_t usual = logless != nullptr ? logless->nodes : (*protocol)->nodes_for(1);
    const std::size_t asked = std::max(options.nodes, plan->regions.size());
    plan->nodes.resize(asked == 0 ? usual : asked);
  }
  plan->verifiable = plan->verifiable || options.verifiable;
  if (!options.shards.empty())
    plan->shards = options.shards == "auto" ? "\"auto\"" : std::to_string(std::stoi(options.shards));
  if (!plan->shards.empty() && (plan->model != "etcd" || plan->verifiable))
    return std::unexpected("--shards is for etcd's model, without --verifiable");
  Ports ports;
  for (std::size_t i = 0; i < plan->nodes.size(); ++i) {
    DevNode& node = plan->nodes[i];
    const bool as_found = found != 0 && options.port == 0;
    const std::uint16_t first = options.port == 0 ? usual_port(plan->model) : options.port;
    node.id = i + 1;
    node.data = absolute(fmt::format("{}/n{}", options.directory, node.id));
    const std::uint32_t wanted = as_found ? node.client : usual_client_port(first, i);
    node.client = ports.take(wanted);
    if (node.client != wanted && wanted <= 65535)
      plan->moved.push_back(
          fmt::format("port {} is taken, so n{} listens on {}", wanted, node.id, node.client));
  }
  // Beside the client's, as etcd's: a port of those that connections are given could be taken when it starts
  // again.
  for (auto& node : plan->nodes) {
    const std::uint32_t wanted = node.peer != 0 ? node.peer : node.client + 1U;
    node.peer = ports.take(wanted);
    if (node.peer != wanted)
      plan->moved.push_back(
          fmt::format("port {} is taken, so n{} listens for peers on {}", wanted, node.id, node.peer));
  }
  if (options.dns_port != 0 && plan->model != "consul")
    return std::unexpected("--dns-port is for --model consul");
  for (std::size_t i = 0; i < plan->nodes.size() && plan->model == "consul"; ++i) {
    DevNode& node = plan->nodes[i];
    const std::uint32_t usual = usual_client_port(options.dns_port == 0 ? 8600 : options.dns_port, i);
    const std::uint32_t wanted = node.dns != 0 && options.dns_port == 0 ? node.dns : usual;
    node.dns = ports.take(wanted);
    if (node.dns != wanted && wanted <= 65535)
      plan->moved.push_back(fmt::format("port {} is taken, so n{} has DNS on {}", wanted, node.id, node.dns));
  }
  for (const auto& node : plan->nodes) {
    if (node.client == 0 || node.peer == 0) return std::unexpected("no free port on 127.0.0.1");
  }
  return plan;
}

std::expected<void, std::string> write_cluster_file(const DevPlan& plan) {
  std::string text = "{\"nodes\":[";
  for (const auto& node : plan.nodes) {
    text += fmt::format(R"({}{{"id":{},"pid":{},"client":"{}","peer":"{}","data":{}}})",
                        node.id == 1 ? "" : ",", node.id, node.pid, local(node.client), local(node.peer),
                        boost::json::serialize(boost::json::string(node.data)));
    if (node.dns != 0) text.insert(text.size() - 1, fmt::format(R"(,"dns":"{}")", local(node.dns)));
    if (node.id <= plan.regions.size())
      text.insert(text.size() - 1, fmt::format(R"(,"region":"{}")", plan.regions.at(node.id - 1).name()));
  }
  text += fmt::format("],\"protocol\":\"{}\"", plan.protocol);
  if (plan.model != "etcd") text += fmt::format(",\"model\":\"{}\"", plan.model);
  if (!plan.shards.empty()) text += ",\"shards\":" + plan.shards;
  if (plan.verifiable) text += ",\"verifiable\":true";
  if (plan.tls)
    text += ",\"cacert\":" + boost::json::serialize(boost::json::string(absolute(plan.certificate())));
  text += "}\n";
  const std::string fresh = plan.cluster_file() + ".new";
  {
    std::ofstream file(fresh, std::ios::trunc);
    file << text;
    if (!file.flush()) return std::unexpected(fresh + ": cannot be written");
  }
  std::error_code error;
  fs::rename(fresh, plan.cluster_file(), error);
  if (error) return std::unexpected(plan.cluster_file() + ": " + error.message());
  return {};
}

std::string DevPlan::endpoints() const {
  std::string all;
  for (const auto& node : nodes)
    all += (all.empty() ? "" : ",") + ((tls ? "https://" : "") + local(node.client));
  return all;
}

std::string node_configuration(const DevPlan& plan, const DevNode& node) {
  std::string peers;
  for (const auto& each : plan.nodes) {
    peers += fmt::format("{}\"{}={}\"", peers.empty() ? "" : ", ", each.id, local(each.peer));
  }
  const auto quoted = [](const std::string& text) {
    return boost::json::serialize(boost::json::string(text));
  };
  const std::string certificate =
      !plan.tls
          ? ""
          : fmt::format("certificate = {0}\nkey = {1}\nca = {0}\n", quoted(absolute(plan.certificate())),
                        quoted(absolute(plan.tls_directory() + "/key.pem")));
  const std::string peer_tls = plan.tls ? "\n[node.tls]\n" + certificate : "";
  const std::string client_tls =
      plan.tls ? "\n[keyspace.tls]\n" + certificate + "require_certificate = false\n" : "";
  // The nodes share this machine, and more threads than cores are slower.
  const std::size_t cores = std::clamp<std::size_t>(
      server::allowed_cores() / std::max<std::size_t>(plan.nodes.size(), 1), 1, server::most_cores);
  const std::string dns =
      node.dns == 0 ? "" : fmt::format("\n[keyspace.consul]\nlisten_dns = \"{}\"\n", local(node.dns));
  const char* ledger = plan.model == "ethereum" ? "\n[keyspace.ethereum]\ndevelopment = true\n" : "";
  return fmt::format(
      "# Written by `quorate dev`, anew at every start. One node by itself: quorate serve --config THIS "
      "FILE\n"
      "cluster = \"dev\"\n\n[node]\nid = {}\ndata = {}\npeers = [{}]\nhost = \"127.0.0.{}\"\ncores = {}\n{}\n"
      "[[keyspace]]\nname = \"default\"\nprotocol = \"{}\"\nmodel = \"{}\"\nlisten = \"{}\"\n{}",
      node.id, quoted(node.data), peers, node.id, cores, site_keys(plan, node) + peer_tls, plan.protocol,
      plan.model, local(node.client),
      (plan.shards.empty() ? "" : "shards = " + plan.shards + "\n") +
          (plan.verifiable ? "verifiable = true\n" : "") + client_tls + dns + ledger);
}

}  // namespace quorate::cli
