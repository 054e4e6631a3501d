#include "etcd/api/receipts.h"

#include <utility>

#include "api/proto/log.pb.h"
#include "etcd/api/kv.h"

namespace quorate::api::etcd {
namespace {

void answer_with_receipt(Core& core, http::Call& call, const replica::Outcome<Bytes>& outcome,
                         replica::Attested receipt) {
  if (!outcome && outcome.error() == replica::Failure::invalid && !receipt)
    return call.finish({Code::failed_precondition, std::move(receipt.error())});
  const auto result = core.result_of(call, outcome);
  if (!result) return;
  if (result->error != models::etcd::Error::none) return call.finish(status_of(result->error));
  quoratepb::LogPutResponse response;
  response.mutable_put()->ParseFromString(result->body.str());
  core.fill(*response.mutable_put()->mutable_header(), result->revision);
  if (receipt) {
    response.set_receipt(*std::move(receipt));
  } else {
    response.set_problem(std::move(receipt.error()));
  }
  Core::reply(call, response);
}

void put_with_receipt(Core& core, CallPtr call, Message message) {
  etcdserverpb::PutRequest request;
  if (!parse(*call, message, request)) return;
  if (Status bad = validate(request); !bad.ok()) return call->finish(std::move(bad));
  if (!core.has_room(call, message.size())) return;
  auto command = core.command_of(*call, models::etcd::Op::put, std::move(message));
  if (!command) return;
  core.judge(*command, [&core, call, put = *command](const std::optional<replica::Outcome<Bytes>>& refused) {
    if (refused) return core.answer(*call, *refused);
    core.backend().prove(put,
                         [&core, call](const replica::Outcome<Bytes>& outcome, replica::Attested receipt) {
                           answer_with_receipt(core, *call, outcome, std::move(receipt));
                         });
  });
}

}  // namespace

void add_receipts(Router& router, Core& core) {
  router.unary<etcdserverpb::PutRequest, quoratepb::LogPutResponse>(
      "/quoratepb.Log/Put", [&core](CallPtr call, Message message) {
        put_with_receipt(core, std::move(call), std::move(message));
      });
}

}  // namespace quorate::api::etcd
