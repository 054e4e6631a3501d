#include "etcd/api/keyspaces.h"

#include <algorithm>

#include "api/proto/keyspaces.pb.h"
#include "etcd/api/downgrade.h"
#include "etcd/api/pool_admin.h"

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
  router.unary<quoratepb::PoolSurveyRequest, quoratepb::PoolSurveyResponse>(
      "/quoratepb.Pool/Survey",
      [this](CallPtr call, const Message& message) { survey_pool(std::move(call), message); });
  router.unary<quoratepb::PoolChangeRequest, quoratepb::PoolChangeResponse>(
      "/quoratepb.Pool/Change",
      [this](CallPtr call, const Message& message) { change_pool(std::move(call), message); });
}

PoolAdmin* KeyspacesService::pool_for(http::Call& call) {
  PoolAdmin* pool = core_.backend().pool();
  if (pool == nullptr) {
    call.finish({http::Code::failed_precondition,
                 "this port does not run the pool: ask at the first etcd keyspace of the configuration"});
  }
  return pool;
}

// The pool may answer when this keyspace has left the node.
void KeyspacesService::survey_pool(CallPtr call, const Message& message) {
  quoratepb::PoolSurveyRequest request;
  if (!parse(*call, message, request)) return;
  PoolAdmin* pool = pool_for(*call);
  if (pool == nullptr) return;
  pool->survey(request,
               [this, number = hold(std::move(call)), alive = std::weak_ptr(alive_)](const auto& response) {
                 if (!alive.expired()) Core::reply(*held_.extract(number).mapped(), response);
               });
}

void KeyspacesService::change_pool(CallPtr call, const Message& message) {
  quoratepb::PoolChangeRequest request;
  if (!parse(*call, message, request) || refused_by_downgrade(core_, *call)) return;
  PoolAdmin* pool = pool_for(*call);
  if (pool == nullptr) return;
  pool->change(request,
               [this, number = hold(std::move(call)), alive = std::weak_ptr(alive_)](const auto& response) {
                 if (alive.expired()) return;
                 const CallPtr waiting = std::move(held_.extract(number).mapped());
                 response ? Core::reply(*waiting, *response) : waiting->finish(response.error());
               });
}

std::uint64_t KeyspacesService::hold(CallPtr call) {
  held_.emplace(++last_held_, std::move(call));
  return last_held_;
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
  const auto answer = [this, number = hold(std::move(call)), alive = std::weak_ptr(alive_),
                       name = request.keyspace()](const std::expected<void, std::string>& done) {
    if (alive.expired()) return;
    const CallPtr waiting = std::move(held_.extract(number).mapped());
    if (!done) return waiting->finish({http::Code::failed_precondition, done.error()});
    quoratepb::SetProtocolResponse response;
    for (const auto& keyspace : core_.backend().keyspaces()) {
      if (keyspace.name == name) describe(*response.mutable_keyspace(), keyspace);
    }
    Core::reply(*waiting, response);
  };
  core_.backend().set_protocol(request.keyspace(), request.protocol(), answer);
}

}  // namespace quorate::api::etcd
