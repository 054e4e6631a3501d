#include "server/server.h"

#include <algorithm>
#include <csignal>
#include <thread>

#include <boost/asio/signal_set.hpp>
#include <spdlog/spdlog.h>
#include <unistd.h>

#include "config/any_port.h"
#include "config/changed_settings.h"
#include "config/reachable.h"
#include "config/tolerance.h"
#include "process/cores.h"
#include "process/notify.h"
#include "process/start_code.h"
#include "runtime/links.h"
#include "runtime/node.h"
#include "server/foreign_data.h"
#include "server/identify.h"
#include "server/pool/joining.h"
#include "server/pool/setup.h"
#include "server/proof/settings.h"
#include "server/reloader.h"
#include "server/replacement.h"
#include "server/replicas.h"
#include "server/restore.h"
#include "server/services.h"
#include "server/shutdown.h"
#include "server/space_watch.h"
#include "tls/context.h"
#include "tls/self_signed.h"
#include "zookeeper/service/zoo_joining.h"
#include "zookeeper/service/zoo_members.h"

namespace quorate::server {
namespace {

// What a certificate made on the spot is valid for.
std::vector<std::string> hosts_of(const std::vector<net::Address>& addresses) {
  std::vector<std::string> hosts;
  for (const auto& address : addresses) hosts.push_back(address.host);
  return hosts;
}

// One certificate in both directions, unless said otherwise: as server's to those who dial this node, as
// client's to those it dials.
std::expected<net::PeersConfig, std::string> links_config(const Config& config) {
  net::PeersConfig links;
  links.secrets = config.peer_secrets;
  if (!config.peer_tls) return links;
  auto settings = *config.peer_tls;
  if (const auto& where = config.make_peer_certificate; !where.empty()) {
    if (auto made = tls::self_signed(where, hosts_of(config.listen_peers), config.certificate_years); !made)
      return std::unexpected("--peer-auto-tls: " + made.error());
  }
  auto accept = tls::Context::open(tls::Side::server, settings);
  settings.verify = config.make_peer_certificate.empty();
  if (!config.dial_certificate.empty()) {
    settings.certificate = config.dial_certificate;
    settings.key = config.dial_key;
  }
  auto dial = tls::Context::open(tls::Side::client, settings);
  for (const auto* each : {&accept, &dial}) {
    if (!*each) return std::unexpected("TLS between nodes: " + each->error());
  }
  links.accept_tls = std::move(*accept);
  links.dial_tls = std::move(*dial);
  return links;
}

std::expected<runtime::NodeConfig, std::string> node_config(const Config& config, const Shares& shares,
                                                            runtime::Identity identity) {
  runtime::NodeConfig out;
  out.identity = std::move(identity);
  // A cluster of one that nobody can join needs no port for peers.
  const bool alone = config.members.size() == 1 && !config.join && config.source != "flags";
  if (!alone || !config.listen_peers.empty()) out.listen = config.listen_peers;
  out.peer_urls = config.peer_urls;
  for (const auto& [id, info] : config.members) out.addresses[id] = info.peer_urls;
  if (config.zoo_cfg) out.listed_as = [](NodeId id) { return id_of_server(server_number(id)); };
  out.segment_bytes = config.segment_bytes;
  out.log_bytes = config.log_bytes;
  out.log_directory = config.log_directory;
  out.repair = config.repair;
  out.delays = config.site.delays;
  out.cores = config.cores != 0 ? config.cores : std::min(allowed_cores(), most_cores);
  for (const auto& keyspace : config.keyspaces) {
    auto one = replica_config(keyspace, shares);
    if (!one) return std::unexpected(one.error());
    auto verifiable = verifiable_settings(config, keyspace);
    if (!verifiable) return std::unexpected(verifiable.error());
    one->replica.verifiable = *std::move(verifiable);
    one->stays_home = needs_home(keyspace, config);
    one->replica.resting_clock = keyspace.resting_clock;
    out.keyspaces.push_back(std::move(*one));
  }
  return out;
}

// Warns of a keyspace that bears fewer faults than its operator may think: at the start, and after a change
// of its protocol or its members.
class ToleranceWatch {
 public:
  explicit ToleranceWatch(runtime::Node& node) : node_(node), timer_(node.context()) { look(); }

 private:
  void look() {
    for (const auto* keyspace : node_.keyspaces()) {
      const Tolerance now{keyspace->byzantine(), keyspace->status().membership.voters().size()};
      const auto [last, first] = last_.try_emplace(keyspace->id(), now);
      if (!first && last->second == now) continue;
      if (const auto warning = tolerance_warning(std::exchange(last->second, now), now); !warning.empty())
        spdlog::warn("keyspace {} runs {}: {}", keyspace->name(), keyspace->protocol_name(), warning);
    }
    timer_.expires_after(std::chrono::seconds(2));
    timer_.async_wait([this](boost::system::error_code error) {
      if (!error) look();
    });
  }

  runtime::Node& node_;
  boost::asio::steady_timer timer_;
  std::map<KeyspaceId, Tolerance> last_;
};

// Whether the node would serve the data that its operator means it to serve.
std::expected<void, std::string> check_data(const Config& config, const runtime::DataDirectory& directory) {
  const auto& kept = directory.identity();
  const bool restored = kept && kept->incarnation == 0;
  if (const auto missing = restored ? unrestored(config) : ""; !missing.empty())
    return std::unexpected(missing);
  const auto warning = note_foreign_data(config, !kept || restored);
  if (!warning) return std::unexpected(warning.error());
  forget_consents(config);
  if (!warning->empty()) spdlog::warn("{}", *warning);
  return {};
}

// A keyspace that is new in the file begins with the cluster's first members. One of them that was removed
// would count in its quorum, and could never take part.
std::expected<void, std::string> check_new_keyspaces(runtime::Node& node, const Config& config) {
  for (const runtime::Keyspace* fresh : node.keyspaces()) {
    if (!fresh->untouched()) continue;
    for (const NodeId member : fresh->status().membership.voters()) {
      const auto has_removed = [&](const runtime::Keyspace* other) { return other->once_removed(member); };
      if (fresh->once_removed(member) || std::ranges::none_of(node.keyspaces(), has_removed)) continue;
      return std::unexpected(
          fmt::format("the keyspace '{0}' is new in {1}, and would begin with the first members. Of those, "
                      "node {2:x} was removed. "
                      "Take the keyspace out of the file, and run `quorate keyspace create {0} --port PORT`",
                      fresh->name(), config.source, member.value));
    }
  }
  return {};
}

// Of a node that gave up. Its disk or its state is not to be trusted, and closing the engine would write to
// it once more (RocksDB aborts when that fails).
[[noreturn]] void end_at_once(const std::string& why) {
  spdlog::critical("{}", why);
  spdlog::shutdown();
  _exit(exit_failed);
}

// Gives the other nodes their chance to show that this one has lost data, before it serves any client.
// Returns false if a signal has asked the node to stop meanwhile.
bool meet_peers(runtime::Node& node, const Config& config, std::chrono::milliseconds at_least) {
  const auto signalled = std::make_shared<bool>(false);
  boost::asio::signal_set signals(node.context(), SIGINT, SIGTERM);
  signals.async_wait([signalled](boost::system::error_code cancelled, int) { *signalled = !cancelled; });
  node.wiring().use_seeds(config.pool.seeds, config.peer_tls.has_value());
  if (const auto current = node.wiring().await_peers(at_least); !current)
    end_at_once(with_replacement_steps(current.error(), config));
  return !*signalled;
}

struct Admitted {
  std::optional<runtime::Identity> identity;  // none if a signal ends the wait for it
  std::optional<cluster::Delta> seed{};       // of a node that joins a pool
};

std::expected<Admitted, std::string> find_identity(Config& config, runtime::DataDirectory& directory,
                                                   const net::PeersConfig& links) {
  if (!config.pool.seeds.empty()) {
    auto joined = join_pool(config, directory, links.dial_tls);
    if (!joined) return std::unexpected(joined.error());
    return Admitted{std::move(joined->identity), std::move(joined->seed)};
  }
  auto identity =
      config.zoo_cfg ? join_ensemble(config, directory, links) : identify(config, directory, links.dial_tls);
  if (!identity) return std::unexpected(identity.error());
  return Admitted{*std::move(identity)};
}

std::expected<Exit, std::string> run_checked(Config& config) {
  const bool joins = !config.pool.seeds.empty();
  if (const auto foreign = joins ? "" : foreign_data(config);
      !foreign.empty() && !runtime::has_identity(config.data))
    return std::unexpected(foreign);
  auto directory = runtime::DataDirectory::open(config.data);
  if (!directory) return std::unexpected(directory.error());
  if (auto meant = joins ? std::expected<void, std::string>() : check_data(config, *directory); !meant)
    return std::unexpected(meant.error());
  if (auto kept = check_pooled_log(config); !kept) return std::unexpected(kept.error());
  const auto links = links_config(config);
  if (!links) return std::unexpected(links.error());
  auto admitted = find_identity(config, *directory, *links);
  if (!admitted) return std::unexpected(admitted.error());
  if (!admitted->identity) return exit_ok;
  const Shares shares = Shares::of(config);
  auto of_node = node_config(config, shares, *std::move(admitted->identity));
  if (!of_node) return std::unexpected(of_node.error());
  of_node->links = *links;
  SpaceWatch* space = nullptr;
  SpaceWatch::add_to(*of_node, space);
  // ZooKeeper's tools add and remove the servers of a zoo.cfg.
  cluster::Pool* pool = nullptr;
  if (!config.zoo_cfg) {
    if (auto added = add_pool(*of_node, config, shares, std::move(admitted->seed), pool, space); !added)
      return std::unexpected(added.error());
  }

  boost::asio::io_context context(1);
  const bool removed = directory->identity() && directory->identity()->removed;
  const auto listening = time_to_listen(config, *directory);
  const auto opening = std::chrono::steady_clock::now();
  auto node = runtime::Node::open(context, std::move(*directory), std::move(*of_node));
  const auto opened_in = std::chrono::steady_clock::now() - opening;
  if (!node && removed) {
    spdlog::critical("{}. {}", node.error(), steps_to_join_again(config));
    return exit_removed;
  }
  if (!node) return std::unexpected(node.error());
  spdlog::info("node {:x} ({}) of cluster {:x}, start {}", (*node)->id().value, config.name,
               (*node)->cluster().value, (*node)->incarnation());
  if (!meet_peers(**node, config, listening)) return exit_ok;
  if (auto sound = check_new_keyspaces(**node, config); !sound) return std::unexpected(sound.error());
  Services services(**node, pool, *space, config, shares, opened_in);
  Reloader reloader(**node, pool, config, services);
  if (auto serving = services.start([] { notify_service_manager("READY=1"); }); !serving)
    return std::unexpected(serving.error());
  std::optional<joining::Porter> porter;
  if (pool != nullptr) porter.emplace(**node, *pool, terms_of(config));
  ToleranceWatch tolerance(**node);
  Shutdown shutdown(**node, services);
  shutdown.await_signal();
  (*node)->on_removed([&shutdown] { shutdown.leave(); });
  unmap_start_code();
  boost::asio::steady_timer settled(context, std::chrono::seconds(2));  // by then there is a leader
  settled.async_wait([](boost::system::error_code error) {
    if (!error) unmap_start_code();
  });
  auto ended = (*node)->run();
  if (!ended) end_at_once(with_replacement_steps(ended.error(), config));
  if (!(*node)->removed()) return exit_ok;
  if (config.zoo_cfg) return shutdown.signalled() ? exit_ok : exit_removed;
  spdlog::critical("stopped: the cluster has removed this member; its data directory {} may be deleted",
                   config.data);
  return exit_removed;
}

}  // namespace

int run_server(const Config& told) {
  std::signal(SIGPIPE, SIG_IGN);
  std::signal(SIGHUP, SIG_IGN);  // until there is something to reload
  Config config = told;
  const auto ports = choose_ports(config);
  if (!ports) {
    spdlog::critical("{}", ports.error());
    return exit_failed;
  }
  advertise_reachable(config, own_address());
  for (const auto& warning : config.warnings) spdlog::warn("{}", warning);
  for (const auto& note : config.notes) spdlog::info("{}", note);
  auto ended = run_checked(config);
  // ZooKeeper's tools remove a server and add it again while it runs.
  while (config.zoo_cfg && ended == exit_removed) {
    spdlog::info("{} was removed, and waits until it is added again; it may be switched off", config.name);
    ended = run_checked(config);
  }
  if (!ended) {
    spdlog::critical("{}", with_replacement_steps(with_place(ended.error(), config.source), config));
    return exit_failed;
  }
  if (*ended == exit_ok) spdlog::info("stopped");
  return *ended;
}

}  // namespace quorate::server
