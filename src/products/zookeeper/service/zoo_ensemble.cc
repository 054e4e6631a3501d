#include "zookeeper/service/zoo_ensemble.h"

#include <algorithm>
#include <utility>

#include <spdlog/spdlog.h>

#include "config/reachable.h"
#include "net/dial.h"
#include "zookeeper/api/port.h"
#include "zookeeper/model/acl.h"
#include "zookeeper/model/configuration.h"
#include "zookeeper/model/extensions.h"
#include "zookeeper/model/paths.h"
#include "zookeeper/service/zoo_survey.h"

namespace quorate::server {
namespace {

namespace znode = models::znode;
namespace jute = znode::jute;

constexpr auto look_interval = 100ms;
constexpr auto dial_limit = 2s;
constexpr auto reconfig_limit = 30s;  // then the client loses its connection: the outcome is not known yet

bool may(runtime::Keyspace& keyspace, const znode::Request& request, std::string_view path,
         std::int32_t permission) {
  const auto node = znode::read_node(keyspace.engine(), path);
  return node && znode::allows(node->acl, permission, request.identities);
}

// A client with the permission can overwrite the node by setData. That gives it a version other than -1, and
// must not change any member.
ZooServers listed_servers(runtime::Keyspace& keyspace) {
  const auto node = znode::read_node(keyspace.engine(), znode::config_path);
  if (!node || !node->data || node->version != -1) return {};
  return parse_zoo_servers(node->data->view()).value_or(ZooServers());
}

bool members_settled(const replica::Replica::Status& status) {
  return !status.membership.joint() && status.membership_index <= status.applied;
}

}  // namespace

ZooEnsemble::ZooEnsemble(const Served& served)
    : served_(served),
      configured_(parse_zoo_servers(served.config.zookeeper.servers).value_or(ZooServers())),
      timer_(served.io()) {
  if (served.node_config.zoo_cfg) files_.emplace(served);
}

void ZooEnsemble::start() {
  if (files_) {
    const ZooServers listed = listed_servers(served_.keyspace);
    files_->look(listed);
    tell_progress(listed);
  }
  lead();
  answer_finished();
  backups_.drop_idle();
  timer_.expires_after(look_interval);
  timer_.async_wait(while_alive([this](const boost::system::error_code& cancelled) {
    if (!cancelled) start();
  }));
}

void ZooEnsemble::look_soon() {
  boost::asio::post(served_.io(), while_alive([this] { lead(); }));
}

std::string ZooEnsemble::text() const {
  const auto node = znode::read_node(served_.keyspace.engine(), znode::config_path);
  return node && node->data ? std::string(node->data->view()) : "";
}

bool ZooEnsemble::standalone() const { return served_.node_config.listen_peers.empty(); }

Circumstances ZooEnsemble::circumstances() const {
  Circumstances now{.connected = {server_number(served_.keyspace.self())},
                    .used_up = [this](NodeId id) { return served_.keyspace.once_removed(id); },
                    .tls = std::ranges::any_of(served_.node_config.listen_peers, &net::Address::tls)};
  if (files_) {
    now.tls = dials_with_tls(served_.node_config);
    now.tickets = files_->tickets();
  }
  const auto members = served_.keyspace.status().membership.members;
  for (const Member& member : members) {
    if (served_.node.is_linked(member.id)) now.connected.push_back(server_number(member.id));
  }
  return now;
}

// A new server that does not run gets its vote when it comes.
bool ZooEnsemble::in_force(const ZooServers& servers, const Job& job) const {
  const auto status = served_.keyspace.status();
  return members_settled(status) &&
         std::ranges::equal(
             as_servers(status.membership.members, {}), servers, [&](const auto& is, const auto& wanted) {
               const bool may_wait = is.second.observer && std::ranges::count(job.reached, is.first) == 0;
               return is.first == wanted.first && (is.second.observer == wanted.second.observer || may_wait);
             });
}

void ZooEnsemble::tell_progress(const ZooServers& listed) {
  const auto status = served_.keyspace.status();
  if (listed.empty() || status.leader.none() || !members_settled(status)) return;
  if (status.membership.find(status.self) == nullptr) return;  // a new server replays earlier members
  const ZooServers members = as_servers(status.membership.members, {});
  std::string now = "the servers are " + numbers_of(members);
  if (!same_roles(members, listed))
    now += ", on the way to " + numbers_of(listed) + ". A server gets its vote when it runs and has the data";
  if (std::exchange(progress_, now) != now) spdlog::info("{}", now);
}

// With reconfig, zoo.cfg may be older than a member's address. Only a line that agrees with it is used.
ZooServers ZooEnsemble::described(const std::vector<Member>& members, const ZooServers& listed) const {
  ZooServers known = configured_;
  const ZooServers actual = as_servers(members, {});
  std::erase_if(known, [&](const auto& each) {
    const auto member = actual.find(each.first);
    if (member == actual.end() || is_wildcard(member->second.peer.host)) return false;
    return served_.config.zookeeper.reconfig &&
           net::to_string(member->second.peer) != net::to_string(each.second.peer);
  });
  known.insert(listed.begin(), listed.end());
  return as_servers(members, known);
}

std::function<void()> ZooEnsemble::next_step() {
  const auto status = served_.keyspace.status();
  const auto members = status.membership.members;
  const ZooServers listed = listed_servers(served_.keyspace);
  const bool alone = standalone() && (!files_ || (members.size() == 1 && listed.empty()));
  if (alone || !members_settled(status)) return {};
  const auto finished = while_alive([this](const replica::Outcome<Bytes>&) { busy_ = false; });
  const bool list_rules = !listed.empty() && (files_ || served_.config.zookeeper.reconfig);
  ZooServers wanted = list_rules ? listed : described(members, listed);
  if (list_rules && files_) wanted = files_->agreed(listed).value_or(listed);
  if (const znode::Configure list{to_string(wanted), api::zookeeper::wall_clock()};
      list.servers != to_string(listed))
    return [=, this] { served_.keyspace.propose(znode::encode(list), finished); };
  const auto next = list_rules ? next_members(members, listed, circumstances()) : members;
  if (next == members) return {};
  return [=, this] { served_.keyspace.reconfigure(members, next, finished); };
}

void ZooEnsemble::lead() {
  if (busy_ || served_.keyspace.leader() != served_.keyspace.self() || !next_step()) return;
  // A new leader may not have applied the latest list yet, and must not go back to an earlier one.
  busy_ = true;
  served_.keyspace.read(replicated_log::ReadMode::quorum,
                        while_alive([this](const replica::Outcome<Index>& fresh) {
                          const auto step = fresh ? next_step() : nullptr;
                          busy_ = step != nullptr;
                          if (step) step();
                        }));
}

void ZooEnsemble::administer(znode::Request request, replica::Done done) {
  const auto job = std::make_shared<Job>(Job{.request = std::move(request), .done = std::move(done)});
  served_.keyspace.read(
      replicated_log::ReadMode::quorum, while_alive([this, job](const replica::Outcome<Index>& fresh) {
        if (!fresh) return job->done(std::unexpected(fresh.error()));
        const auto type = static_cast<znode::OpCode>(job->request.type);
        if (type == znode::backup_op)
          return backups_.next_piece(served_, job->request, [this, job](std::string response) {
            reply(*job, znode::Error::ok, std::move(response));
          });
        type == znode::OpCode::reconfig ? check(job) : change_protocol(job);
      }));
}

// The permission is checked first, because later steps dial addresses that the client names.
void ZooEnsemble::check(const JobPtr& job) {
  if (!served_.config.zookeeper.reconfig) return reply(*job, znode::Error::reconfig_disabled);
  if (!may(served_.keyspace, job->request, znode::config_path, znode::permission::write))
    return reply(*job, znode::Error::no_auth);
  if (standalone())
    return refuse(*job, znode::Error::unimplemented, "this server has no port for other servers");
  const auto asked = jute::decode<znode::ReconfigRequest>(job->request.body.view());
  if (!asked) return reply(*job, znode::Error::marshalling_error);
  const ZooServers listed = listed_servers(served_.keyspace);
  if (listed.empty() || served_.keyspace.status().membership.joint())
    return reply(*job, znode::Error::reconfig_in_progress);
  job->version = znode::version_of(text());
  if (asked->cur_config_id != -1 && asked->cur_config_id != job->version)
    return reply(*job, znode::Error::bad_version);
  auto wanted = after_change(listed, {asked->joining_servers, asked->leaving_servers, asked->new_members});
  if (!wanted) return refuse(*job, znode::Error::bad_arguments, wanted.error());
  job->wanted = std::move(*wanted);
  job->reached = circumstances().connected;
  dial_newcomers(job);
}

// A server that waits to be added has no link yet, but keeps its port open.
void ZooEnsemble::dial_newcomers(const JobPtr& job) {
  const auto voters = voters_of(served_.keyspace.status().membership.members);
  for (const auto& [number, server] : job->wanted) {
    if (std::ranges::count(voters, number) != 0 || std::ranges::count(job->reached, number) != 0) continue;
    ++job->dialling;
    net::dial(served_.io(), server.peer, dial_limit, nullptr,
              while_alive([this, job, dialled = number](const auto& stream) {
                if (stream) job->reached.push_back(dialled);
                if (--job->dialling == 0) write_list(job);
              }));
  }
  if (job->dialling == 0) write_list(job);
}

void ZooEnsemble::write_list(const JobPtr& job) {
  if (!is_majority(job->reached, job->wanted))
    return refuse(*job, znode::Error::new_config_no_quorum, "no majority of the new servers is running");
  const std::string lines = to_string(job->wanted);
  znode::Request command = job->request;
  command.body =
      Bytes::adopt(jute::encode(znode::ReconfigRequest{.new_members = lines, .cur_config_id = job->version}));
  served_.keyspace.propose(znode::encode(command),
                           while_alive([this, job](const replica::Outcome<Bytes>& outcome) {
                             if (!outcome) return job->done(outcome);
                             const znode::Error error = znode::parse_answer(*outcome).error;
                             if (error == znode::Error::bad_version)
                               return reply(*job, znode::Error::reconfig_in_progress);
                             if (error != znode::Error::ok) return job->done(outcome);
                             job->answer = *outcome;
                             job->deadline = std::chrono::steady_clock::now() + reconfig_limit;
                             written_.push_back(job);
                           }));
}

// A later `reconfig` may have replaced a job's list. The job is then answered together with the later one.
void ZooEnsemble::answer_finished() {
  if (written_.empty()) return;
  const ZooServers listed = listed_servers(served_.keyspace);
  for (const JobPtr& job : std::exchange(written_, {})) {
    if (served_.node.removed() || in_force(listed, *job)) {
      reply(*job, znode::Error::ok, znode::parse_answer(job->answer).body.view());
    } else if (std::chrono::steady_clock::now() >= job->deadline) {
      spdlog::warn(
          "reconfig: the members do not match /zookeeper/config yet; are all of its servers running?");
      job->done(std::unexpected(replica::Failure::timed_out));
    } else {
      written_.push_back(job);
    }
  }
}

void ZooEnsemble::change_protocol(const JobPtr& job) {
  const auto asked = jute::decode<znode::ProtocolRequest>(job->request.body.view());
  if (!asked) return reply(*job, znode::Error::marshalling_error);
  const auto tell = [this, job](std::string_view refusal) {
    reply(*job, znode::Error::ok,
          jute::encode(znode::ProtocolResponse{served_.keyspace.protocol_name(), refusal}));
  };
  if (asked->protocol.empty()) return tell("");
  // Without a super user nobody may write /zookeeper/config. The root's administrators decide then.
  const Zookeeper& config = served_.config.zookeeper;
  const bool allowed =
      config.super_digest.empty() && config.super_subject.empty() && config.sasl.super_users.empty()
          ? may(served_.keyspace, job->request, znode::root_path, znode::permission::admin)
          : may(served_.keyspace, job->request, znode::config_path, znode::permission::write);
  if (!allowed) return reply(*job, znode::Error::no_auth);
  served_.node.change_protocol(
      served_.keyspace, std::string(asked->protocol),
      while_alive([tell](const auto& changed) { tell(changed ? "" : changed.error()); }));
}

void ZooEnsemble::reply(Job& job, znode::Error error, std::string_view body) const {
  job.done(znode::make_answer(static_cast<znode::ZnodeModel&>(served_.keyspace.model()).zxid(), error, body));
}

// The wire carries only a code, so the cause goes to the log.
void ZooEnsemble::refuse(Job& job, znode::Error error, const std::string& why) const {
  constexpr std::size_t longest = 300;
  spdlog::warn("reconfig refused: {}", one_line(why.substr(0, longest)));
  reply(job, error);
}

}  // namespace quorate::server
