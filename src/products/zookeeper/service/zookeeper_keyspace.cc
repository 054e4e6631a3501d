#include "zookeeper/service/zookeeper_keyspace.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "server/metrics.h"
#include "zookeeper/service/zookeeper_logins.h"

namespace quorate::server {
namespace {

using api::zookeeper::Role;
using api::zookeeper::Standing;

api::zookeeper::Settings settings_of(const Served& served) {
  using std::chrono::duration_cast;
  using std::chrono::milliseconds;
  const Zookeeper& config = served.config.zookeeper;
  const auto or_else = [](Duration told, Duration usual) {
    return duration_cast<milliseconds>(told == Duration::zero() ? usual : told);
  };
  api::zookeeper::Settings settings;
  settings.server =
      config.server != 0 ? config.server : static_cast<std::uint8_t>(served.keyspace.self().value);
  settings.tick = duration_cast<milliseconds>(config.tick);
  settings.min_timeout = or_else(config.min_session_timeout, 2 * config.tick);
  settings.max_timeout =
      std::max(settings.min_timeout, or_else(config.max_session_timeout, 20 * config.tick));
  settings.max_request = config.max_request_bytes;
  settings.max_from_host = config.max_client_connections;
  settings.words = {config.words.begin(), config.words.end()};
  settings.super_digest = config.super_digest;
  settings.digest_algorithm = config.digest_algorithm;
  settings.super_subject = config.super_subject;
  settings.max_connections = config.max_connections;
  settings.skip_acl = config.skip_acl;
  settings.enforce_quota = config.enforce_quota;
  settings.sasl = config.sasl;
  settings.required_schemes = required_proofs(config);
  settings.read_only_sessions = config.read_only_sessions;
  if (config.read_only_mode) settings.words.insert("isro");  // by which clients look for a better server
  for (const auto& address : served.config.listen)
    (address.tls ? settings.secure_client_port : settings.client_port) = address.port;
  settings.data_directory = served.node_config.data;
  settings.log_directory = served.node_config.log_directory;
  settings.members = config.servers;
  settings.tuning = config.tuning;
  return settings;
}

http::Limits port_limits(const Served& served) {
  http::Limits limits;
  limits.descriptors = served.descriptors;
  limits.max_connections = 1'000'000;  // descriptors end before
  limits.head_timeout = served.config.zookeeper.tuning.sessionless_timeout;
  limits.tick = std::chrono::milliseconds(250);
  limits.shutdown_grace = std::chrono::milliseconds(300);
  return limits;
}

}  // namespace

ZookeeperKeyspace::ZookeeperKeyspace(const Served& served)
    : served_(served),
      ensemble_(served),
      port_(served.io(), static_cast<api::zookeeper::Backend&>(*this), settings_of(served)),
      pages_(port_, page_rules(served)),
      prometheus_(port_, page_rules(served), api::zookeeper::AdminPages::Serves::metrics),
      listeners_(served) {
  pages_.backlog->limit = served.answer_bytes;
}

ZookeeperKeyspace::~ZookeeperKeyspace() {
  served_.keyspace.on_leader_changed(nullptr);
  if (audit_) model().on_ephemerals_ended = nullptr;
}

std::expected<void, std::string> ZookeeperKeyspace::listen() {
  if (auto opened = open_audit(); !opened) return opened;
  auto opened = open_ports();
  if (audit_) audit_->started(opened.has_value());
  return opened;
}

std::expected<void, std::string> ZookeeperKeyspace::open_audit() {
  const Zookeeper& config = served_.config.zookeeper;
  if (!config.audit) return {};
  auto audit = api::zookeeper::Audit::open(config.audit_file, config.sasl.principal);
  if (!audit) return std::unexpected(audit.error());
  audit_ = *audit;
  model().on_ephemerals_ended = [log = *audit](std::int64_t session, const std::vector<std::string>& paths) {
    log.ephemerals_ended(session, paths);
  };
  return {};
}

std::expected<void, std::string> ZookeeperKeyspace::open_ports() {
  if (auto opened = port_.open_logins(); !opened) return opened;
  listeners_.show(znode_subject(served_));
  if (auto opened = listeners_.open_tls({}); !opened) return opened;
  const auto limits = port_limits(served_);
  for (const auto& address : served_.config.listen) {
    auto listening = listeners_.listen(address, pages_, "ZooKeeper's clients", limits, port_.speaker());
    if (!listening) return listening;
  }
  return listen_for_tools(served_, listeners_, pages_, prometheus_, limits);
}

void ZookeeperKeyspace::start(std::function<void()> ready) {
  const auto look = [this] {
    note_leader(served_, port_);
    stopwatch_.leader_changed();
    if (!served_.keyspace.leader().none()) {
      leaderless_since_.reset();
    } else if (!leaderless_since_) {
      leaderless_since_ = std::chrono::steady_clock::now();
    }
  };
  look();
  served_.keyspace.on_leader_changed([this, look] {
    ++leader_changes_;
    look();
    ensemble_.look_soon();
  });
  ensemble_.start();
  listeners_.await_leader(std::move(ready));
}

void ZookeeperKeyspace::shutdown(std::function<void()> done) {
  if (audit_) audit_->stopping();
  listeners_.shutdown(std::move(done));
}

// ZooKeeper waits as long, so that an election changes no mode. A server that has not replayed or mended
// its log would serve a tree that is older than what it has served before.
bool ZookeeperKeyspace::read_only() const {
  const Zookeeper& config = served_.config.zookeeper;
  return config.read_only_mode && leaderless_since_ &&
         std::chrono::steady_clock::now() - *leaderless_since_ > std::max<Duration>(2s, config.tick) &&
         served_.keyspace.replayed() && !served_.keyspace.status().rejoining;
}

Standing ZookeeperKeyspace::standing() const {
  const auto& keyspace = served_.keyspace;
  if (keyspace.leader().none()) return {.role = read_only() ? Role::read_only : Role::looking};
  const auto members = keyspace.status().membership;
  Standing standing{.voters = static_cast<std::size_t>(std::ranges::count_if(
                        members.members, [&](const Member& m) { return members.votes(m.id); }))};
  standing.leader = server_number(keyspace.leader());
  if (keyspace.leader() != served_.keyspace.self()) {
    standing.role = keyspace.learner() ? Role::observer : Role::follower;
    return standing;
  }
  const bool alone = members.members.size() == 1 && served_.config.zookeeper.servers.empty();
  standing.role = alone ? Role::standalone : Role::leader;
  for (const Member& member : members.members) {
    if (served_.node.is_linked(served_.node.node_of(member.id)))
      ++(members.votes(member.id) ? standing.followers : standing.observers);
  }
  return standing;
}

void ZookeeperKeyspace::write_metrics(std::string& out) const {
  write_request_times(out, port_.counts);
  write_member_metrics(out, served_, leader_changes_);
}

}  // namespace quorate::server
