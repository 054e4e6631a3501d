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

// Returns the minor version of the release that the request names, or 0 if it names no earlier one.
int target_of(const DowngradeRequest& request) {
  if (names(request, "0.1") || names(request, "3.4")) return 1;
  if (names(request, "0.2")) return 2;
  return names(request, "0.3") ? 3 : 0;
}

// `then` gets the objection to that release, if there is one.
void check_target(Core& core, const CallPtr& call, int minor, std::function<void(const Status&)> then) {
  if (minor == 1 && !core.model().users().untouched()) {
    return then(
        {Code::failed_precondition,
         "quorate: release 0.1 can not take this cluster's data, because it has used users or roles"});
  }
  core.backend().check_downgrade(minor, [call, then = std::move(then)](const std::string& reason) {
    if (call->open())
      then(reason.empty() ? Status() : Status{Code::failed_precondition, "quorate: " + reason});
  });
}

Status judge_downgrade(Core& core, const DowngradeRequest& request) {
  if (!DowngradeRequest::DowngradeAction_IsValid(request.action()))
    return {Code::unknown, "etcdserver: unknown method"};
  if (request.action() == DowngradeRequest::CANCEL)
    return downgrading(core) ? Status() : Status(fault::no_inflight_downgrade);
  if (!is_version(request.version())) return fault::wrong_downgrade_version_format;
  if (target_of(request) == 0) return fault::invalid_downgrade_target;
  return downgrading(core) ? Status(fault::downgrade_in_process) : Status();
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
    check_target(core, call, 1, [&core, call](const Status& late) {
      if (late.ok()) return confirm_downgrade(core, *call);
      set_target(core, call, "", [call, late] { call->finish(late); });
    });
  });
}

}  // namespace

void answer_downgrade(Core& core, CallPtr call, const Message& message) {
  DowngradeRequest request;
  if (!parse(*call, message, request)) return;
  core.linearizable(std::move(call), [&core, request](const CallPtr& ready) {
    if (Status refused = judge_downgrade(core, request); !refused.ok())
      return ready->finish(std::move(refused));
    if (request.action() == DowngradeRequest::CANCEL)
      return set_target(core, ready, "", [&core, ready] { confirm_downgrade(core, *ready); });
    // Only release 0.1 is held to. A member of 0.2 or 0.3 takes every stored target for that release.
    const bool holds = request.action() == DowngradeRequest::ENABLE && target_of(request) == 1;
    check_target(core, ready, target_of(request), [&core, ready, holds](const Status& objection) {
      if (!objection.ok()) return ready->finish(objection);
      holds ? enable_downgrade(core, ready) : confirm_downgrade(core, *ready);
    });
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
