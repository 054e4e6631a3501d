#include "admin/calls.h"

#include "admin/service.h"
#include "api/proto/rpc.pb.h"
#include "backup/calls.h"
#include "server/downgrade.h"

namespace quorate::admin {
namespace {

// `quorate downgrade` at a port without etcd's API. Only a downgrade to release 0.1 is ever stored, and a
// keyspace of such a model rules that release out. So there is nothing to enable or cancel here.
void add_downgrade_call(Service& service) {
  using Request = etcdserverpb::DowngradeRequest;
  const auto answer = [&service](const http::CallPtr& call, const Request& request) {
    if (request.action() != Request::VALIDATE && request.action() != Request::ENABLE)
      return call->finish({http::Code::failed_precondition, "no downgrade is enabled for this keyspace"});
    const std::string release = (request.version() + ".").substr(0, 4);
    if (release != "0.1." && release != "0.2." && release != "0.3.")
      return call->finish({http::Code::invalid_argument, "the target must be 0.3, 0.2 or 0.1"});
    server::check_downgrade(service.premises().node, service.premises().pool, release[2] - '0',
                            [call](std::string reason) {
                              if (!call->open()) return;
                              if (!reason.empty())
                                return call->finish({http::Code::failed_precondition, std::move(reason)});
                              etcdserverpb::DowngradeResponse response;
                              response.set_version(QUORATE_VERSION);
                              reply(*call, response);
                            });
  };
  service.add<Request>("/etcdserverpb.Maintenance/Downgrade", Needs::keyspace_manager, answer);
}

}  // namespace

void add_calls(Service& service) {
  add_status_calls(service);
  if (!service.has_etcd_api()) {
    add_member_calls(service);
    add_downgrade_call(service);
  }
  add_pool_calls(service);
  backup::add_backup_calls(service);
}

}  // namespace quorate::admin
