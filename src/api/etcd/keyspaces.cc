#include "api/etcd/keyspaces.h"

#include <algorithm>

#include "api/etcd/downgrade.h"
#include "api/proto/keyspaces.pb.h"

namespace quorate::api::etcd {
namespace {

void describe(quoratepb::Keyspace& to, const Backend::Carried& keyspace) {
  to.set_name(keyspace.name);
  to.set_protocol(keyspace.generation.protocol);
  to.set_generation(keyspace.generation.number);
  for (const auto& each : keyspace.generation.past) {
    auto* past = to.add_past();
    past->set_protocol(each.protocol);
    past->set_end(each.end.value);
  }
  to.set_leader(keyspace.leader.value);
  to.set_applied(keyspace.applied.value);
}

}  // namespace

void KeyspacesService::add_to(Router& router) {
  router.unary<quoratepb::KeyspaceListRequest, quoratepb::KeyspaceListResponse>(
      "/quoratepb.Keyspaces/List", [this](const CallPtr& call, const Message&) { list(*call); });
  router.unary<quoratepb::SetProtocolRequest, quoratepb::SetProtocolResponse>(
      "/quoratepb.Keyspaces/SetProtocol",
      [this](CallPtr call, const Message& message) { set_protocol(std::move(call), message); });
}

void KeyspacesService::list(http::Call& call) {
  quoratepb::KeyspaceListResponse response;
  for (const auto& keyspace : core_.backend().keyspaces()) describe(*response.add_keyspaces(), keyspace);
  for (const auto& name : core_.backend().protocols()) response.add_protocols(name);
  Core::reply(call, response);
}

void KeyspacesService::set_protocol(CallPtr call, const Message& message) {
  quoratepb::SetProtocolRequest request;
  if (!parse(*call, message, request) || refused_by_downgrade(core_, *call)) return;
  core_.backend().set_protocol(request.keyspace(), request.protocol(),
                               [this, call = std::move(call),
                                name = request.keyspace()](const std::expected<void, std::string>& done) {
                                 if (!done)
                                   return call->finish({http::Code::failed_precondition, done.error()});
                                 quoratepb::SetProtocolResponse response;
                                 for (const auto& keyspace : core_.backend().keyspaces()) {
                                   if (keyspace.name == name)
                                     describe(*response.mutable_keyspace(), keyspace);
                                 }
                                 Core::reply(*call, response);
                               });
}

}  // namespace quorate::api::etcd
