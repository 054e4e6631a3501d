// Applies a signed batch, command by command, and keeps unlisted writers out.
#include <utility>

#include "core/codec.h"
#include "etcd/model/implementation.h"

namespace quorate::models::etcd {
namespace {

// A batch ends behind the command whose result passes this.
constexpr std::size_t most_batch_result_bytes = 4U << 20U;

// Ticks, logins and the like are for members alone.
bool clients_may_sign(Op op) {
  return (op >= Op::put && op <= Op::lease_keep_alive) || op == Op::alarm ||
         (op >= Op::user_add && op <= Op::auth_disable);
}

}  // namespace

// Members must still be able to tell the time, publish themselves, log users in and raise alarms.
bool Implementation::lacks_listed_key(Op op, std::string_view command) const {
  if (!signers_.restricted() || (batch_ && signers_.may_write(batch_->told.key))) return false;
  google::protobuf::Arena arena;
  if (op == Op::txn) {
    const auto* request = parse<etcdserverpb::TxnRequest>(arena, command.substr(1));
    return request == nullptr || has_writes(*request);
  }
  if (op == Op::alarm) {
    const auto* request = parse<etcdserverpb::AlarmRequest>(arena, command.substr(1));
    if (request == nullptr) return true;
    const bool member_raises = request->action() == etcdserverpb::AlarmRequest::ACTIVATE && !batch_;
    return request->action() != etcdserverpb::AlarmRequest::GET && !member_raises;
  }
  return op != Op::tick && op != Op::publish && op != Op::login;
}

std::optional<Bytes> Implementation::begin_batch(const Bytes& signed_form, Pace& pace) {
  constexpr std::size_t of_a_signature = 100;
  pace.spend(of_a_signature + Pace::of_a_row(signed_form.size()));
  auto told = SignedBatch::parse(signed_form);
  if (!told || !told->genuine()) return result(Error::malformed);
  if (const auto receipt = signers_.turn_away(*told)) return hand_receipt(told->name, *receipt);
  batch_ = RunningBatch{std::move(*told), &pace, {}, 0};
  return go_on_batch();
}

// A batch pauses only within a command, where readers are kept from what is half done.
std::optional<Bytes> Implementation::go_on_batch() {
  const auto& commands = batch_->told.batch.commands;
  while (batch_->results.size() < commands.size() && batch_->bytes <= most_batch_result_bytes) {
    auto done = work_ ? steps() : begin_signed(commands[batch_->results.size()]);
    if (!done) return std::nullopt;
    batch_->bytes += done->size();
    batch_->results.push_back(std::move(*done));
  }
  RunningBatch ended = *std::exchange(batch_, std::nullopt);
  return hand_receipt(ended.told.name, signers_.record(ended.told, std::move(ended.results), state_, *txn_));
}

Bytes Implementation::hand_receipt(const std::string& name, const Bytes& receipt) const {
  if (signers_.observer != nullptr) signers_.observer->receipted(name, receipt);
  return codec::encode(Result{Error::none, state_.revision, receipt});
}

std::optional<Bytes> Implementation::begin_signed(const Bytes& command) {
  const auto op = command.empty() ? Op() : static_cast<Op>(command.view().front());
  if (clients_may_sign(op)) return begin(command, *txn_, *batch_->pace);
  before_ = state_;
  caller_ = batch_->caller();
  return result(execute_signed_only(op, command.slice(1)));
}

Error Implementation::execute_signed_only(Op op, const Bytes& request) {
  // Shards know no list of writers.
  if (op == Op::set_writers && extension_ && !extension_->untouched()) return Error::sharded;
  if (op == Op::lease_time_to_live) {
    etcdserverpb::LeaseTimeToLiveRequest parsed;
    if (!parsed.ParseFromString(request.str())) return Error::malformed;
    const Error refused = permitted(parsed, *txn_);
    if (refused == Error::none) body_ = lease_time_to_live(parsed).body.str();
    return refused;
  }
  if (op == Op::lease_leases) {
    const Error refused = permitted(*txn_);
    if (refused == Error::none) body_ = lease_leases().body.str();
    return refused;
  }
  if (const Error refused = users_.permits(caller_, Need::root); refused != Error::none) return refused;
  switch (op) {
    case Op::set_writers:
      if (!signers_.may_write(batch_->told.key)) return Error::writer_not_listed;
      return signers_.set_writers(batch_->told, request, state_, *txn_);
    case Op::list_writers: body_ = codec::encode(signers_.writers()).str(); return Error::none;
    case Op::snapshot:
      settle(*txn_);
      if (signers_.observer != nullptr)
        signers_.observer->snapshot_taken(request.view(), engine_->snapshot());
      return Error::none;
    default: return Error::malformed;
  }
}

}  // namespace quorate::models::etcd
