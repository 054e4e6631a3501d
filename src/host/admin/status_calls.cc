// What a keyspace is, whether it serves, and how its members are.
#include <algorithm>
#include <utility>

#include "admin/calls.h"
#include "admin/members.h"
#include "admin/service.h"
#include "api/proto/admin.pb.h"
#include "observatory/observatory.h"

namespace quorate::admin {
namespace {

void describe_port(const Service& service, http::Call& call) {
  quoratepb::Description about;
  about.set_keyspace(service.premises().config.name);
  about.set_model(service.premises().config.model);
  about.set_protocol(service.protocol());
  about.set_version(QUORATE_VERSION);
  about.set_guards_pool(service.guards_pool());
  if (!service.guards_pool()) {
    const PoolGuard guard = pool_guard(service);
    about.set_pool_keyspace(guard.keyspace);
    about.set_pool_url(guard.url);
  }
  reply(call, about);
}

void fill_status(etcdserverpb::StatusResponse& to, const Service& service, NodeId member,
                 const dashboard::Replica& replica, const std::string& version) {
  to.mutable_header()->set_cluster_id(service.premises().node.cluster().value);
  to.mutable_header()->set_member_id(member.value);
  to.mutable_header()->set_raft_term(replica.epoch);
  to.set_version(version);
  to.set_dbsize(static_cast<std::int64_t>(replica.bytes));
  to.set_dbsizeinuse(to.dbsize());
  to.set_dbsizequota(static_cast<std::int64_t>(replica.quota));
  to.set_raftterm(replica.epoch);
  to.set_raftindex(replica.committed);
  to.set_raftappliedindex(replica.applied);
  for (const dashboard::Seat& seat : replica.seats) {
    if (seat.node == replica.leader) to.set_leader(seat.member.value);
    if (seat.member == member) to.set_islearner(!seat.votes);
  }
  if (!replica.trouble.empty()) to.add_errors(replica.trouble);
  if (replica.rejoining) to.add_errors("it recovers its data from the other members");
  for (const std::string& alarm : replica.alarms) to.add_errors("alarm " + alarm);
}

void tell_own_status(const Service& service, http::Call& call) {
  const server::Premises& premises = service.premises();
  const dashboard::Replica replica = premises.observatory->logbook().describe(premises.config, premises.log);
  etcdserverpb::StatusResponse status;
  fill_status(status, service, premises.log != nullptr ? premises.log->self() : premises.node.id(), replica,
              QUORATE_VERSION);
  reply(call, status);
}

void fill_member(quoratepb::MemberStatus& to, quoratepb::KeyspaceStatus& all, const Service& service,
                 const Member& member, const dashboard::Survey& survey) {
  const server::Premises& premises = service.premises();
  const NodeId node = premises.node.node_of(member.id);
  describe_member(*to.mutable_member(), premises, member);
  const auto answer = survey.answers.find(node);
  if (answer == survey.answers.end()) {
    // A member without a name is shown as one that has not started, which a silent learner probably is.
    const auto known = survey.nodes.find(node);
    if (known != survey.nodes.end() && member.role == Role::voter)
      to.mutable_member()->set_name(known->second.name);
    return to.set_error(premises.node.is_linked(node)
                            ? "it is connected, but does not answer"
                            : "it is down, or cut off from the node that was asked");
  }
  const dashboard::Report& report = answer->second.report;
  to.mutable_member()->set_name(report.name);
  const auto replica =
      std::ranges::find(report.replicas, premises.config.name, &dashboard::Replica::keyspace);
  if (replica == report.replicas.end())
    return to.set_error("its node runs, but does not have the keyspace yet");
  if (!replica->url.empty()) to.mutable_member()->add_clienturls(replica->url);
  fill_status(*to.mutable_status(), service, member.id, *replica, report.version);
  if (node != survey.self) return;
  all.set_has_leaders(replica->has_leaders);
  all.set_quorum(replica->quorum);
}

// Only etcd's model keeps the names and client addresses of its members in its state. So they are asked.
void survey_members(const Service& service, const http::CallPtr& call,
                    void (*answer)(const Service&, http::Call&, const quoratepb::KeyspaceStatus&)) {
  service.premises().observatory->survey(
      dashboard::Span::minutes,
      [&service, call = call, answer](const std::shared_ptr<const dashboard::Survey>& survey) {
        if (!call->open()) return;
        quoratepb::KeyspaceStatus status;
        status.set_has_leaders(service.hooks.needs_leader);
        for (const Member& member : members_of(service.premises()))
          fill_member(*status.add_members(), status, service, member, *survey);
        answer(service, *call, status);
      });
}

void answer_with_list(const Service& service, http::Call& call, const quoratepb::KeyspaceStatus& status) {
  etcdserverpb::MemberListResponse response;
  response.mutable_header()->set_cluster_id(service.premises().node.cluster().value);
  for (const auto& each : status.members()) *response.add_members() = each.member();
  reply(call, response);
}

void list_members(const Service& service, const http::CallPtr& call, bool linearizable) {
  runtime::Keyspace* log = service.premises().log;
  if (!linearizable || log == nullptr) return survey_members(service, call, &answer_with_list);
  log->read(replicated_log::ReadMode::quorum, [&service, call](const replica::Outcome<Index>& fresh) {
    if (!call->open()) return;
    if (!fresh)
      return call->finish({http::Code::unavailable, std::string(replica::to_string(fresh.error()))});
    survey_members(service, call, &answer_with_list);
  });
}

}  // namespace

void add_status_calls(Service& service) {
  using http::CallPtr;
  service.add<quoratepb::DescribeRequest>(
      "/quoratepb.Admin/Describe", Needs::anybody,
      [&service](const CallPtr& call, const auto& /*request*/) { describe_port(service, *call); });
  service.add<quoratepb::PortHealthRequest>("/quoratepb.Admin/Health", Needs::anybody,
                                            [&service](const CallPtr& call, const auto& /*request*/) {
                                              service.check([call](const std::string& problem) {
                                                quoratepb::PortHealth health;
                                                health.set_problem(problem);
                                                reply(*call, health);
                                              });
                                            });
  service.add<quoratepb::KeyspaceStatusRequest>(
      "/quoratepb.Admin/Status", Needs::viewer, [&service](const CallPtr& call, const auto& /*request*/) {
        survey_members(service, call,
                       [](const Service& /*service*/, http::Call& asked,
                          const quoratepb::KeyspaceStatus& status) { reply(asked, status); });
      });
  if (service.has_etcd_api()) return;
  service.add<etcdserverpb::StatusRequest>(
      "/etcdserverpb.Maintenance/Status", Needs::viewer,
      [&service](const CallPtr& call, const auto& /*request*/) { tell_own_status(service, *call); });
  service.add<etcdserverpb::MemberListRequest>("/etcdserverpb.Cluster/MemberList", Needs::viewer,
                                               [&service](const CallPtr& call, const auto& request) {
                                                 list_members(service, call, request.linearizable());
                                               });
}

}  // namespace quorate::admin
