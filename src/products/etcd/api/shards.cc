#include "etcd/api/shards.h"

#include <utility>

#include "api/proto/shards.pb.h"
#include "etcd/api/downgrade.h"
#include "etcd/api/kv.h"
#include "etcd/model/write.h"

namespace quorate::api::etcd {
namespace {

Shards::Done replying(CallPtr call) {
  return [call = std::move(call)](models::etcd::Result result) {
    if (!call->open()) return;
    if (result.error != models::etcd::Error::none) return call->finish(status_of(result));
    call->reply({}, std::move(result.body));
  };
}

void hold_part(Core& core, CallPtr call, const Message& message) {
  quoratepb::ShardHoldRequest request;
  if (message.size() > core.settings().max_request_bytes) return call->finish(fault::request_too_large);
  if (!parse(*call, message, request)) return;
  if (Status bad = validate(request.txn(), core.settings().max_txn_ops); !bad.ok())
    return call->finish(std::move(bad));
  if (models::etcd::has_puts(request.txn()) && !core.has_room(call, message.size())) return;
  const auto who = core.callers.of(*call);
  if (!who) return call->finish(who.error());
  core.backend().shards()->hold(*who, request, replying(std::move(call)));
}

void conclude_part(Core& core, CallPtr call, const Message& message) {
  quoratepb::ShardConcludeRequest request;
  if (parse(*call, message, request)) core.backend().shards()->conclude(request, replying(std::move(call)));
}

}  // namespace

void add_shards(Router& router, Core& core) {
  if (core.backend().shards() == nullptr) return;
  router.unary<quoratepb::ShardListRequest, quoratepb::ShardListResponse>(
      "/quoratepb.Shards/List", [&core](CallPtr call, const Message&) {
        core.linearizable(std::move(call),
                          [&core](const CallPtr& ready) { core.backend().shards()->list(replying(ready)); });
      });
  router.unary<quoratepb::ShardChangeRequest, quoratepb::ShardChangeResponse>(
      "/quoratepb.Shards/Change", [&core](CallPtr call, const Message& message) {
        quoratepb::ShardChangeRequest request;
        if (parse(*call, message, request) && !refused_by_downgrade(core, *call))
          core.backend().shards()->change(request, replying(std::move(call)));
      });
  router.unary<quoratepb::ShardHoldRequest, quoratepb::ShardHoldResponse>(
      "/quoratepb.Shards/Hold",
      [&core](CallPtr call, const Message& message) { hold_part(core, std::move(call), message); });
  router.unary<quoratepb::ShardConcludeRequest, quoratepb::ShardConcludeResponse>(
      "/quoratepb.Shards/Conclude",
      [&core](CallPtr call, const Message& message) { conclude_part(core, std::move(call), message); });
}

}  // namespace quorate::api::etcd
