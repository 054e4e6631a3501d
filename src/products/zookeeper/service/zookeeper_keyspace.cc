#include "zookeeper/service/zookeeper_keyspace.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "server/space_watch.h"
#include "zookeeper/service/zoo_growth.h"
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
  admin::Hooks& hooks = listeners_.admin().hooks;
  hooks.metrics = [this](std::string& out) { write_request_times(out, port_.counts); };
  hooks.refusals.no_right.message =
      "this takes the super user: set a superDigest, and use --user super:PASSWORD";
  // The leader would undo any other change, since it makes the members follow the list of servers.
  hooks.refuses_members = [this]() -> std::string {
    if (served_.config.zookeeper.reconfig)
      return "/zookeeper/config lists the servers of this keyspace: change them with ZooKeeper's reconfig";
    return served_.node_config.zoo_cfg
               ? "the server lines of zoo.cfg list the servers of this keyspace: change "
                 "them in each file, and restart the servers one by one"
               : "";
  };
}

ZookeeperKeyspace::~ZookeeperKeyspace() {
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
  };
  look();
  listeners_.admin().hooks.leader_changed = [this, look] {
    look();
    ensemble_.look_soon();
  };
  ensemble_.start();
  listeners_.await_leader(std::move(ready));
}

void ZookeeperKeyspace::shutdown(std::function<void()> done) {
  if (audit_) audit_->stopping();
  listeners_.shutdown([this, done = std::move(done)] {
    ensemble_.stop();
    done();
  });
}

// The statistics look at every connection, so they are taken once for each state and not for each request.
std::uint64_t ZookeeperKeyspace::data_bytes() {
  if (counted_.zxid != model().zxid()) counted_ = model().statistics();
  return counted_.data_bytes;
}

// The refusal has no zxid. The present one could be lower than that of an answer in front of it.
void ZookeeperKeyspace::propose(Bytes command, replica::Done done, std::uint64_t stream) {
  if (audit_) done = audit_->recording(command, std::move(done));
  const auto used = [this] { return data_bytes(); };
  if (!why_no_room(served_, used).empty() && znode_command_adds_data(command, served_.keyspace.engine()))
    return done(models::znode::make_answer(0, models::znode::Error::quota_exceeded));
  served_.keyspace.propose(std::move(command), std::move(done), stream);
}

// ZooKeeper waits as long, so that an election changes no mode. A server that has not replayed or mended
// its log would serve a tree that is older than what it has served before.
bool ZookeeperKeyspace::read_only() const {
  const Zookeeper& config = served_.config.zookeeper;
  const auto since = listeners_.admin().leader().leaderless_since();
  return config.read_only_mode && since &&
         std::chrono::steady_clock::now() - *since > std::max<Duration>(2s, config.tick) &&
         served_.keyspace.replayed() && !served_.keyspace.status().rejoining;
}

Standing ZookeeperKeyspace::standing() const {
  const auto& keyspace = served_.keyspace;
  if (keyspace.leader().none()) return {.role = read_only() ? Role::read_only : Role::looking};
  if (!keyspace.replayed()) return {.role = Role::looking};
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

void ZookeeperKeyspace::write_metrics(std::string& out) const { listeners_.pages().write_metrics(out); }

}  // namespace quorate::server
