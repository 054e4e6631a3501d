// `quorate member add`, `remove`, `update`, `promote` and `quorate move-leader` for the models that have no
// API of etcd's. The calls and their messages are etcd's, so one verb serves all models, and real etcd too.
#include <algorithm>
#include <utility>

#include <fmt/format.h>

#include "admin/calls.h"
#include "admin/members.h"
#include "admin/service.h"
#include "api/proto/rpc.pb.h"
#include "core/codec.h"

namespace quorate::admin {
namespace {

namespace pb = etcdserverpb;
using Members = std::vector<Member>;
using Problem = std::unexpected<std::string>;

void refuse_change(http::Call& call, std::string why) {
  call.finish({http::Code::failed_precondition, std::move(why)});
}

std::string why_members_are_fixed(const Service& service) {
  if (service.premises().managed()) {
    return "the pool chooses the members of this keyspace: use `quorate serve --join`, `quorate node remove` "
           "or `quorate keyspace set NAME --replicas N`";
  }
  if (service.premises().log == nullptr)
    return "this keyspace has no log of members: its nodes are those of node.peers in each node's file";
  return service.hooks.refuses_members ? service.hooks.refuses_members() : "";
}

template <class Urls>
std::expected<std::vector<std::string>, std::string> checked_urls(const Service& service, const Urls& given,
                                                                  const Members& members, NodeId owner) {
  const server::Config& node = service.premises().node_config;
  if (node.peer_urls.empty()) return Problem("this node has no port for peers; give it node.listen first");
  std::vector<std::string> urls;
  for (const std::string& text : given) {
    auto address = net::parse_address(text);
    if (!address) return Problem(one_line(address.error()));
    if (!text.contains("://")) address->tls = node.peer_tls.has_value();
    urls.push_back(net::to_url(*address));
  }
  if (urls.empty()) return Problem("a member needs an address for its peers");
  for (const Member& member : members) {
    if (member.id != owner && net::share_an_url(urls, peer_urls_of(service.premises(), member)))
      return Problem(fmt::format("member {:x} has that address already", member.id.value));
  }
  return urls;
}

std::expected<Member*, std::string> member_with(Members& members, std::uint64_t id) {
  const auto found = std::ranges::find(members, NodeId(id), &Member::id);
  if (found == members.end()) return Problem(fmt::format("there is no member {:x}", id));
  return &*found;
}

// Each of these edits the list of members, and returns the answer for the case that the change is made.

std::expected<pb::MemberAddResponse, std::string> edit(const Service& service, Members& members,
                                                       const pb::MemberAddRequest& request) {
  const auto urls = checked_urls(service, request.peerurls(), members, NodeId());
  if (!urls) return Problem(urls.error());
  members.push_back(new_member(service.premises(), *urls, request.islearner() ? Role::learner : Role::voter));
  pb::MemberAddResponse response;
  describe_member(*response.mutable_member(), service.premises(), members.back());
  return response;
}

std::expected<pb::MemberRemoveResponse, std::string> edit(const Service& /*service*/, Members& members,
                                                          const pb::MemberRemoveRequest& request) {
  if (const auto member = member_with(members, request.id()); !member) return Problem(member.error());
  std::erase_if(members, [&](const Member& member) { return member.id.value == request.id(); });
  return pb::MemberRemoveResponse();
}

std::expected<pb::MemberUpdateResponse, std::string> edit(const Service& service, Members& members,
                                                          const pb::MemberUpdateRequest& request) {
  const auto member = member_with(members, request.id());
  if (!member) return Problem(member.error());
  const auto urls = checked_urls(service, request.peerurls(), members, (*member)->id);
  if (!urls) return Problem(urls.error());
  NodeInfo info = codec::decode<NodeInfo>((*member)->context).value_or(NodeInfo());
  info.peer_urls = *urls;
  (*member)->context = codec::encode(info);
  return pb::MemberUpdateResponse();
}

std::expected<pb::MemberPromoteResponse, std::string> edit(const Service& /*service*/, Members& members,
                                                           const pb::MemberPromoteRequest& request) {
  const auto member = member_with(members, request.id());
  if (!member) return Problem(member.error());
  if ((*member)->role != Role::learner) return Problem("that member is no learner");
  (*member)->role = Role::voter;
  return pb::MemberPromoteResponse();
}

template <class Request>
void change_now(const Service& service, const http::CallPtr& call, const Request& request) {
  const server::Premises& premises = service.premises();
  const Members before = members_of(premises);
  Members after = before;
  auto response = edit(service, after, request);
  if (!response) return refuse_change(*call, response.error());
  response->mutable_header()->set_cluster_id(premises.node.cluster().value);
  response->mutable_header()->set_member_id(premises.log->self().value);
  for (const Member& member : after) describe_member(*response->add_members(), premises, member);
  const Changed done = [call,
                        answer = *std::move(response)](const std::expected<void, std::string>& changed) {
    changed ? reply(*call, answer) : refuse_change(*call, changed.error());
  };
  if constexpr (std::is_same_v<Request, pb::MemberRemoveRequest>) {
    if (service.hooks.remove_member) return service.hooks.remove_member(NodeId(request.id()), done);
  }
  change_members(premises, before, std::move(after), "add the member with --learner first", done);
}

// A change names all who are to be members, so it must start from the latest list.
template <class Request>
void add_change(Service& service, const std::string& name) {
  service.add<Request>(
      "/etcdserverpb.Cluster/" + name, Needs::keyspace_manager,
      [&service](const http::CallPtr& call, const Request& request) {
        if (const std::string why = why_members_are_fixed(service); !why.empty())
          return refuse_change(*call, why);
        service.premises().log->read(
            replicated_log::ReadMode::quorum,
            [&service, call, request](const replica::Outcome<Index>& fresh) {
              if (!call->open()) return;
              if (fresh) return change_now(service, call, request);
              call->finish({http::Code::unavailable,
                            fmt::format("nothing was changed: {}", replica::to_string(fresh.error()))});
            });
      });
}

void move_leader(const Service& service, const http::CallPtr& call, const pb::MoveLeaderRequest& request) {
  runtime::Keyspace* log = service.premises().log;
  if (log == nullptr || !service.hooks.needs_leader)
    return refuse_change(*call, "this keyspace has no leader");
  const NodeId target(request.targetid());
  if (!log->status().membership.votes(target)) return refuse_change(*call, "only a voter can lead");
  log->transfer(target, [call](const replica::Outcome<Bytes>& outcome) {
    if (outcome) return reply(*call, pb::MoveLeaderResponse());
    refuse_change(*call,
                  fmt::format("the lead was not handed over: {}", replica::to_string(outcome.error())));
  });
}

}  // namespace

void add_member_calls(Service& service) {
  add_change<pb::MemberAddRequest>(service, "MemberAdd");
  add_change<pb::MemberRemoveRequest>(service, "MemberRemove");
  add_change<pb::MemberUpdateRequest>(service, "MemberUpdate");
  add_change<pb::MemberPromoteRequest>(service, "MemberPromote");
  service.add<pb::MoveLeaderRequest>(
      "/etcdserverpb.Maintenance/MoveLeader", Needs::keyspace_manager,
      [&service](const http::CallPtr& call, const auto& request) { move_leader(service, call, request); });
}

}  // namespace quorate::admin
