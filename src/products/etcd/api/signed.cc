#include "etcd/api/signed.h"

#include "api/proto/signed.pb.h"
#include "etcd/api/choices.h"
#include "etcd/api/downgrade.h"
#include "etcd/api/kv.h"

namespace quorate::api::etcd {

using models::etcd::Op;
using models::etcd::SignedBatch;

namespace {

constexpr std::size_t most_recent_receipts = 4096;
constexpr std::size_t most_recent_receipt_bytes = 16U << 20U;
constexpr std::size_t batch_name_bytes = 32;

// The bytes that a batch may add to the state, or the limit of this node that it breaks.
std::expected<std::size_t, Status> growth_of(const models::etcd::Batch& batch, const Settings& limits) {
  std::size_t growth = 0;
  for (const Bytes& command : batch.commands) {
    if (command.empty()) continue;
    if (command.size() - 1 > limits.max_request_bytes) return std::unexpected(fault::request_too_large);
    const auto op = static_cast<Op>(command.view().front());
    if (Status bad = check_choices(op, command.view().substr(1)); !bad.ok())
      return std::unexpected(std::move(bad));
    etcdserverpb::TxnRequest txn;
    if (op == Op::txn && txn.ParseFromArray(command.data() + 1, static_cast<int>(command.size() - 1))) {
      if (Status bad = validate(txn, limits.max_txn_ops); !bad.ok()) return std::unexpected(std::move(bad));
    }
    if (op == Op::put || op == Op::lease_grant || models::etcd::has_puts(txn)) growth += command.size();
  }
  return growth;
}

}  // namespace

// Lists a call for as long as it is open.
class SignedService::Waiter final : public http::CallStream {
 public:
  Waiter(std::shared_ptr<Waiting> all, const std::string& name, http::Call& call)
      : all_(std::move(all)), place_(all_->emplace(name, &call)) {}
  ~Waiter() override { all_->erase(place_); }

 private:
  std::shared_ptr<Waiting> all_;
  Waiting::iterator place_;
};

SignedService::SignedService(Core& core) : core_(core), signers_(core.model().signers()), snapshots_(core) {
  if (signers_ != nullptr) signers_->observer = this;
}

SignedService::~SignedService() {
  if (signers_ != nullptr) signers_->observer = nullptr;
}

void SignedService::add_to(Router& router) {
  if (signers_ == nullptr) return;
  router.unary<quoratepb::IdentifyRequest, quoratepb::IdentifyResponse>(
      "/quoratepb.Signed/Identify", [this](CallPtr call, const Message&) {
        core_.linearizable(std::move(call), [this](const CallPtr& ready) { identify(*ready); });
      });
  router.unary<quoratepb::SubmitRequest, quoratepb::SubmitResponse>(
      "/quoratepb.Signed/Submit", [this](const CallPtr& call, const Message& m) { submit(call, m); });
  router.unary<quoratepb::SnapshotPartRequest, quoratepb::SnapshotPartResponse>(
      "/quoratepb.Signed/SnapshotPart", [this](CallPtr call, const Message& m) {
        quoratepb::SnapshotPartRequest request;
        if (!parse(*call, m, request)) return;
        core_.linearizable(std::move(call), [this, request](const CallPtr& ready) {
          snapshots_.serve(ready, request.name(), request.part());
        });
      });
}

void SignedService::identify(http::Call& call) {
  const auto who = core_.callers.of(call);
  if (!who) return call.finish(who.error());
  quoratepb::IdentifyResponse response;
  core_.fill(*response.mutable_header(), 0);
  response.set_user(std::string(who->user));
  response.set_auth_revision(who->revision);
  Core::reply(call, response);
}

void SignedService::submit(const CallPtr& call, const Message& message) {
  quoratepb::SubmitRequest request;
  if (!parse(*call, message, request)) return;
  if (request.name().size() == batch_name_bytes) return await(*call, request.name());
  const Bytes command = models::etcd::command(Op::signed_batch, request.batch());
  auto told = SignedBatch::parse(command.slice(1));
  if (!told) return call->finish(fault::malformed);
  await(*call, told->name);
  if (!call->open()) return;
  if (check_caller(*call, *told).ok()) return relay(call, told->batch, command);
  // This node may lag behind the nodes that identified the caller.
  core_.linearizable(call, [this, told = std::move(*told), command](const CallPtr& ready) {
    if (Status refused = check_caller(*ready, told); !refused.ok()) return ready->finish(std::move(refused));
    relay(ready, told.batch, command);
  });
}

void SignedService::await(http::Call& call, const std::string& name) {
  if (const auto known = recent_.find(name); known != recent_.end()) return reply(call, known->second);
  call.attach(std::make_unique<Waiter>(waiting_, name, call));
}

// The model believes the user that a batch names, as it does for a command on a user's behalf.
Status SignedService::check_caller(const http::Call& call, const SignedBatch& told) {
  // A client whose token has ended may still use up its own number.
  if (told.batch.commands.empty() && signers_->has_session(told)) return {};
  const auto who = core_.callers.of(call);
  if (!who) return who.error();
  if (who->user.empty() && core_.callers.users().enabled()) return fault::user_empty;
  if (who->user != told.batch.user || who->revision < told.batch.auth_revision)
    return fault::permission_denied;
  return {};
}

void SignedService::relay(const CallPtr& call, const models::etcd::Batch& batch, const Bytes& command) {
  if (signers_->untouched()) {
    if (refused_by_downgrade(core_, *call)) return;
    const auto able = core_.backend().all_able(models::etcd::signed_clients_ability);
    if (!able) return call->finish({Code::unavailable, "quorate: " + able.error()});
  }
  const auto growth = growth_of(batch, core_.settings());
  if (!growth) {
    if (growth.error().message == fault::request_too_large.text) call->struck(limit::request);
    if (growth.error().message == fault::too_many_ops.text) call->struck(limit::txn_ops);
    return call->finish(growth.error());
  }
  if (*growth != 0 && !core_.has_room(call, *growth)) return;
  core_.backend().propose(command, [this, call](const replica::Outcome<Bytes>& outcome) {
    if (call->open()) core_.answer(*call, outcome);  // a failure: a receipt would have ended the call
  });
}

void SignedService::reply(http::Call& call, const Bytes& receipt) {
  Front front = core_.front(0);
  front.varint(2U << 3U | 2U);  // SubmitResponse.receipt
  front.varint(receipt.size());
  call.reply(front.view(), receipt);
}

void SignedService::receipted(const std::string& batch_name, const Bytes& receipt) {
  if (!recent_.emplace(batch_name, receipt).second) return;
  while (recent_order_.size() >= most_recent_receipts || recent_bytes_ > most_recent_receipt_bytes) {
    recent_bytes_ -= recent_.extract(recent_order_.front()).mapped().size();
    recent_order_.pop_front();
  }
  recent_order_.push_back(batch_name);
  recent_bytes_ += receipt.size();
  std::vector<CallPtr> calls;
  for (auto [at, end] = waiting_->equal_range(batch_name); at != end; ++at) calls.emplace_back(at->second);
  for (const auto& call : calls) reply(*call, receipt);
}

}  // namespace quorate::api::etcd
