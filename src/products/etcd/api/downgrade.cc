#include "etcd/api/downgrade.h"

#include <algorithm>
#include <functional>

#include "etcd/api/maintenance.h"
#include "etcd/model/downgrade.h"

namespace quorate::api::etcd {
namespace {

using etcdserverpb::DowngradeRequest;

// etcd's tools allow one target: the minor version before the announced one. It stands for release 0.1, and
// members of release 0.2 know that release by this name only.
constexpr const char* release_0_1_for_etcd = "3.4.0";

bool names(const DowngradeRequest& request, std::string_view minor) {
  return request.version() == minor || request.version().starts_with(std::string(minor) + ".");
}

bool downgrading(Core& core) { return !models::etcd::downgrade_target(core.model().published()).empty(); }

bool is_version(const std::string& text) {
  const auto dots = std::ranges::count(text, '.');
  return (dots == 1 || dots == 2) && text.find_first_not_of("0123456789.") == std::string::npos &&
         !("." + text + ".").contains("..");
}

Status downgrade_obstacle(Core& core) {
  const std::string what =
      core.model().users().untouched() ? core.backend().unknown_to_release_0_1() : "users or roles";
  if (what.empty()) return {};
  return {Code::failed_precondition,
          "quorate: release 0.1 can not take this cluster's data, because it has used " + what};
}

Status judge_downgrade(Core& core, const DowngradeRequest& request) {
  if (!DowngradeRequest::DowngradeAction_IsValid(request.action()))
    return {Code::unknown, "etcdserver: unknown method"};
  if (request.action() == DowngradeRequest::CANCEL)
    return downgrading(core) ? Status() : Status(fault::no_inflight_downgrade);
  if (!is_version(request.version())) return fault::wrong_downgrade_version_format;
  if (!names(request, "0.2") && !names(request, "0.1") && !names(request, "3.4"))
    return fault::invalid_downgrade_target;
  if (downgrading(core)) return fault::downgrade_in_process;
  if (!names(request, "0.2")) return downgrade_obstacle(core);
  const std::string what = core.backend().unknown_to_release_0_2();
  if (what.empty()) return {};
  return {Code::failed_precondition,
          "quorate: release 0.2 can not take this cluster's data, because it has used " + what};
}

void confirm_downgrade(Core& core, http::Call& call) {
  etcdserverpb::DowngradeResponse response;
  core.fill(*response.mutable_header());
  const std::string version = cluster_version;
  response.set_version(version.substr(0, version.rfind('.')));
  Core::reply(call, response);
}

// Sets the target, and answers with `then`.
void set_target(Core& core, const CallPtr& call, std::string target, std::function<void()> then) {
  core.backend().propose(models::etcd::set_downgrade_target(std::move(target)),
                         [call, then = std::move(then)](const replica::Outcome<Bytes>& outcome) {
                           outcome ? then() : call->finish(status_of(outcome.error()));
                         });
}

void enable_downgrade(Core& core, const CallPtr& call) {
  set_target(core, call, release_0_1_for_etcd, [&core, call] {
    // Another client may have added a user between the check and this command.
    const Status late = downgrade_obstacle(core);
    if (late.ok()) return confirm_downgrade(core, *call);
    set_target(core, call, "", [call, late] { call->finish(late); });
  });
}

}  // namespace

void answer_downgrade(Core& core, CallPtr call, const Message& message) {
  DowngradeRequest request;
  if (!parse(*call, message, request)) return;
  core.linearizable(std::move(call), [&core, request](const CallPtr& ready) {
    if (Status refused = judge_downgrade(core, request); !refused.ok())
      return ready->finish(std::move(refused));
    if (request.action() == DowngradeRequest::VALIDATE) return confirm_downgrade(core, *ready);
    if (request.action() == DowngradeRequest::CANCEL)
      return set_target(core, ready, "", [&core, ready] { confirm_downgrade(core, *ready); });
    // Release 0.2 knows every command and format of this one, so nothing is held back.
    names(request, "0.2") ? confirm_downgrade(core, *ready) : enable_downgrade(core, ready);
  });
}

bool refused_by_downgrade(Core& core, http::Call& call) {
  if (!downgrading(core)) return false;
  call.finish({Code::failed_precondition,
               "quorate: a downgrade is enabled, and release 0.1 could not follow this; "
               "'quorate downgrade cancel' ends the downgrade"});
  return true;
}

}  // namespace quorate::api::etcd
