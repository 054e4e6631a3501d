// The pool, the list of keyspaces, and changes of protocol.
#include <algorithm>
#include <utility>

#include "admin/calls.h"
#include "admin/pool_admin.h"
#include "admin/service.h"
#include "api/proto/keyspaces.pb.h"
#include "cluster/pool.h"
#include "config/keyspace_text.h"
#include "server/logless.h"
#include "server/pool/setup.h"

namespace quorate::admin {
namespace {

// A call's count of references belongs to its own lane. The completions of the pool are copied on the home
// lane, so they share one reference, which the last step takes back.
using HeldCall = std::shared_ptr<http::CallPtr>;

bool refused_by_model(const Service& service, http::Call& call, const std::string& keyspace,
                      const std::string& protocol) {
  const std::string why =
      service.hooks.refuses_change ? service.hooks.refuses_change(keyspace, protocol) : "";
  if (!why.empty()) call.finish({http::Code::failed_precondition, why});
  return !why.empty();
}

void survey_pool(const Service& service, const HeldCall& held, const quoratepb::PoolSurveyRequest& request) {
  node::Lane& home = service.premises().node.lanes().home();
  PoolAdmin::Surveyed done =
      home.back(PoolAdmin::Surveyed([held](const quoratepb::PoolSurveyResponse& response) {
        reply(*std::exchange(*held, nullptr), response);
      }));
  home.run(
      [pool = service.premises().admin, request, done = std::move(done)] { pool->survey(request, done); });
}

void change_pool(const Service& service, const HeldCall& held, const quoratepb::PoolChangeRequest& request) {
  if (refused_by_model(service, **held, "", "")) return;
  node::Lane& home = service.premises().node.lanes().home();
  PoolAdmin::Changed done = home.back(
      PoolAdmin::Changed([held](const std::expected<quoratepb::PoolChangeResponse, http::Status>& response) {
        const http::CallPtr call = std::exchange(*held, nullptr);
        response ? reply(*call, *response) : call->finish(response.error());
      }));
  home.run(
      [pool = service.premises().admin, request, done = std::move(done)] { pool->change(request, done); });
}

// Only the port that guards the pool speaks for other keyspaces than its own.
std::vector<const server::Keyspace*> keyspaces_in_reach(const Service& service) {
  const server::Premises& premises = service.premises();
  std::vector<const server::Keyspace*> all;
  for (const server::Keyspace& each : premises.node_config.keyspaces) {
    if (service.guards_pool() || each.name == premises.config.name) all.push_back(&each);
  }
  const auto is_own = [&](const server::Keyspace* each) { return each->name == premises.config.name; };
  if (std::ranges::none_of(all, is_own)) all.push_back(&premises.config);
  return all;
}

runtime::Keyspace* log_of(const Service& service, const server::Keyspace& config) {
  const server::Premises& premises = service.premises();
  return config.name == premises.config.name ? premises.log : premises.node.keyspace(config.name);
}

void describe_keyspace(quoratepb::Keyspace& to, const Service& service, const server::Keyspace& config) {
  to.set_name(config.name);
  to.set_protocol(config.protocol);
  const runtime::Keyspace* log = log_of(service, config);
  if (log == nullptr || server::find_logless(config.protocol) != nullptr) return;
  const auto status = log->status();
  to.set_protocol(status.generation.protocol);
  to.set_generation(status.generation.number);
  for (const auto& each : status.generation.past) {
    auto* past = to.add_past();
    past->set_protocol(each.protocol);
    past->set_end(each.end.value);
  }
  to.set_leader(status.leader.value);
  to.set_applied(status.applied.value);
}

void list_keyspaces(const Service& service, http::Call& call) {
  quoratepb::KeyspaceListResponse response;
  for (const server::Keyspace* each : keyspaces_in_reach(service))
    describe_keyspace(*response.add_keyspaces(), service, *each);
  for (const std::string& name : service.premises().node.protocols()) response.add_protocols(name);
  reply(call, response);
}

void set_protocol(const Service& service, const http::CallPtr& call,
                  const quoratepb::SetProtocolRequest& request) {
  const auto refuse = [&call](std::string why) {
    call->finish({http::Code::failed_precondition, std::move(why)});
  };
  const auto all = keyspaces_in_reach(service);
  const auto found = std::ranges::find(all, request.keyspace(), &server::Keyspace::name);
  runtime::Keyspace* log = found != all.end() ? log_of(service, **found) : nullptr;
  if (found != all.end() && server::find_logless((*found)->protocol) != nullptr) {
    return refuse("keyspace '" + (*found)->name + "' runs " + (*found)->protocol +
                  ", which is no replicated log, so it can not change its protocol");
  }
  if (log == nullptr) {
    return refuse("there is no keyspace '" + one_line(request.keyspace()) + "'" +
                  (service.guards_pool() ? "" : " at this port"));
  }
  if (refused_by_model(service, *call, request.keyspace(), request.protocol())) return;
  // `call = call` makes a capture that can be moved, so it passes other lanes without being counted.
  service.premises().node.change_protocol(
      *log, request.protocol(),
      [&service, call = call, config = *found](const std::expected<replica::Generation, std::string>& now) {
        if (!call->open()) return;
        if (!now) return call->finish({http::Code::failed_precondition, now.error()});
        quoratepb::SetProtocolResponse response;
        describe_keyspace(*response.mutable_keyspace(), service, *config);
        reply(*call, response);
      });
}

PoolGuard guard_with_url(const server::Keyspace& keyspace) {
  const auto url = std::ranges::find_if(keyspace.client_urls,
                                        [](const std::string& each) { return each.starts_with("http"); });
  return {keyspace.name, url != keyspace.client_urls.end() ? *url : ""};
}

}  // namespace

PoolGuard pool_guard(const Service& service) {
  const server::Premises& premises = service.premises();
  for (const server::Keyspace& each : premises.node_config.keyspaces) {
    if (server::runs_pool(each, premises.node_config)) return guard_with_url(each);
  }
  if (premises.pool == nullptr) return {};
  for (const auto& [serial, row] : premises.pool->atlas().keyspaces()) {
    if (!row.from_file) continue;
    const auto keyspace = server::keyspace_of(row.spec, premises.node_config);
    if (keyspace && server::runs_pool(*keyspace, premises.node_config)) return guard_with_url(*keyspace);
  }
  return {};
}

std::string where_pool_is_run(const Service& service) {
  const PoolGuard guard = pool_guard(service);
  if (guard.keyspace.empty() || guard.keyspace == service.premises().config.name)
    return "this port does not run the pool, and this node can be in none";
  return "this port does not run the pool: ask at keyspace '" + guard.keyspace + "'" +
         (guard.url.empty() ? "" : ", " + guard.url);
}

void add_pool_calls(Service& service) {
  using http::CallPtr;
  service.add<quoratepb::PoolSurveyRequest>("/quoratepb.Pool/Survey", Needs::pool_manager,
                                            [&service](const CallPtr& call, const auto& request) {
                                              survey_pool(service, std::make_shared<CallPtr>(call), request);
                                            });
  service.add<quoratepb::PoolChangeRequest>("/quoratepb.Pool/Change", Needs::pool_manager,
                                            [&service](const CallPtr& call, const auto& request) {
                                              change_pool(service, std::make_shared<CallPtr>(call), request);
                                            });
  service.add<quoratepb::KeyspaceListRequest>(
      "/quoratepb.Keyspaces/List", Needs::viewer,
      [&service](const CallPtr& call, const auto& /*request*/) { list_keyspaces(service, *call); });
  service.add<quoratepb::SetProtocolRequest>(
      "/quoratepb.Keyspaces/SetProtocol", Needs::keyspace_manager,
      [&service](const CallPtr& call, const auto& request) { set_protocol(service, call, request); });
}

}  // namespace quorate::admin
