#include "etcd/api/core.h"

#include <algorithm>
#include <utility>

#include "core/codec.h"
#include "etcd/model/alarms.h"
#include "etcd/model/refusals.h"

namespace quorate::api::etcd {

Core::Core(boost::asio::io_context& io, Backend& backend, Settings settings)
    : callers(backend, settings.users),
      sorting(2 * settings.max_sort_bytes),
      io_(&io),
      backend_(&backend),
      shards_(backend.shards()),
      settings_(std::move(settings)),
      random_(std::random_device{}()),
      room_timer_(io),
      aside_(io, settings_.elsewhere) {}

Front Core::front(std::int64_t revision) const {
  const auto status = backend_->head();
  Front front;
  front.header(backend_->cluster().value, status.self.value, revision, status.epoch.value);
  return front;
}

void Core::fill(etcdserverpb::ResponseHeader& header, std::int64_t revision) const {
  const auto status = backend_->head();
  header.set_cluster_id(backend_->cluster().value);
  header.set_member_id(status.self.value);
  header.set_revision(revision);
  header.set_raft_term(status.epoch.value);
}

std::optional<Bytes> Core::command_of(http::Call& call, models::etcd::Op op, Message request) {
  if (request.size() > settings_.max_request_bytes) {
    call.struck(limit::request);
    call.finish(fault::request_too_large);
    return std::nullopt;
  }
  const auto who = callers.of(call);
  if (who) return models::etcd::on_behalf(*who, std::move(request).tagged(static_cast<std::uint8_t>(op)));
  call.finish(who.error());
  return std::nullopt;
}

// This replica may not have heard of a right that was just granted. So only a current state may refuse.
void Core::judge(const Bytes& command,
                 std::move_only_function<void(std::optional<replica::Outcome<Bytes>>)> judged) {
  using models::etcd::Error;
  const auto refusal = [this, command] {
    return foreseen_refusal(model(), command.view(), backend_->engine());
  };
  if (refusal() == Error::none) return judged(std::nullopt);
  backend_->read(replicated_log::ReadMode::quorum, [this, refusal, judged = std::move(judged)](
                                                       const replica::Outcome<Index>& current) mutable {
    if (!current) return judged(replica::Outcome<Bytes>(std::unexpect, current.error()));
    const Error error = refusal();
    if (error == Error::none) return judged(std::nullopt);
    judged(replica::Outcome<Bytes>(codec::encode(models::etcd::Result{error, model().revision(), {}})));
  });
}

void Core::submit(Bytes command, replica::Done done) {
  // Nearly every command passes at once, and needs no further callback.
  if (foreseen_refusal(model(), command.view(), backend_->engine()) == models::etcd::Error::none)
    return backend_->propose(std::move(command), std::move(done));
  judge(command,
        [this, command, done = std::move(done)](std::optional<replica::Outcome<Bytes>> refused) mutable {
          refused ? done(*std::move(refused)) : backend_->propose(command, std::move(done));
        });
}

void Core::propose(CallPtr call, models::etcd::Op op, Message request) {
  auto command = command_of(*call, op, std::move(request));
  if (!command) return;
  submit(std::move(*command),
         [this, call = std::move(call)](replica::Outcome<Bytes> outcome) { answer(*call, outcome); });
}

void Core::propose(http::Call& call, models::etcd::Op op, const google::protobuf::MessageLite& request,
                   replica::Done done) {
  const auto who = callers.of(call);
  if (!who) return call.finish(who.error());
  submit(models::etcd::on_behalf(*who, models::etcd::command(op, request.SerializeAsString())),
         std::move(done));
}

void Core::propose(models::etcd::Op op, const google::protobuf::MessageLite& request, replica::Done done) {
  backend_->propose(
      models::etcd::own(callers.users(), models::etcd::command(op, request.SerializeAsString())),
      std::move(done));
}

void Core::propose_growth(CallPtr call, models::etcd::Op op, Message request) {
  if (has_room(call, request.size())) propose(std::move(call), op, std::move(request));
}

bool Core::has_room(const CallPtr& call, std::uint64_t bytes) {
  constexpr std::uint64_t overhead = 256;  // etcd's guess of what a key costs beside itself and its value
  if (backend_->has_room(bytes + overhead)) return true;
  raise_no_space();
  call->finish(fault::no_space);
  return false;
}

void Core::raise_no_space() {
  const NodeId self = backend_->head().self;
  const auto raised = model().alarms();
  const bool known = std::ranges::any_of(raised, [self](const models::etcd::Alarm& alarm) {
    return alarm.member == self && alarm.type == etcdserverpb::NOSPACE;
  });
  if (known || std::exchange(raising_, true)) return;
  backend_->propose(
      models::etcd::own(callers.users(), models::etcd::raise_alarm(etcdserverpb::NOSPACE, self)),
      [this](const replica::Outcome<Bytes>&) { raising_ = false; });
}

std::expected<models::etcd::Result, Status> decode(const replica::Outcome<Bytes>& outcome) {
  if (!outcome) return std::unexpected(status_of(outcome.error()));
  auto result = codec::decode<models::etcd::Result>(*outcome);
  if (!result) return std::unexpected(Status{Code::internal, "malformed result of a command"});
  if (result->error >= models::etcd::Error::unavailable) return std::unexpected(status_of(*result));
  return std::move(*result);
}

bool Core::still_admitted(http::Call& call) {
  if (!call.open()) return false;
  Status refused = callers.admit(call);
  if (refused.ok()) return true;
  call.finish(std::move(refused));
  return false;
}

void Core::when_room(CallPtr call, std::move_only_function<void(bool)> go_on) {
  if (!call->open()) return;
  if (!call->backlog().flooded()) return go_on(false);
  call->struck(limit::crowded);
  without_room_.emplace_back(std::move(call), std::move(go_on));
  if (without_room_.size() == 1) look_for_room();
}

void Core::look_for_room() {
  room_timer_.expires_after(std::chrono::milliseconds(50));
  room_timer_.async_wait([this, alive = std::weak_ptr(alive_)](const auto& cancelled) {
    if (cancelled || alive.expired()) return;
    bool forced = true;
    for (auto& [call, go_on] : std::exchange(without_room_, {})) {
      if (call->open()) std::exchange(forced, false) ? go_on(true) : when_room(call, std::move(go_on));
    }
  });
}

void Core::read_failed(http::Call& call, replica::Failure why) {
  ++counters.reads_failed;
  if (why == replica::Failure::overloaded) call.struck(limit::pending);
  if (why == replica::Failure::timed_out) ++counters.reads_timed_out;
  call.finish(status_of(why));
}

std::optional<models::etcd::Result> Core::result_of(http::Call& call,
                                                    const replica::Outcome<Bytes>& outcome) {
  auto result = decode(outcome);
  if (result) return std::move(*result);
  ++counters.proposals_failed;
  if (!outcome && outcome.error() == replica::Failure::overloaded) call.struck(limit::pending);
  call.finish(std::move(result.error()));
  return std::nullopt;
}

void Core::answer(http::Call& call, const replica::Outcome<Bytes>& outcome) {
  if (auto result = result_of(call, outcome)) answer(call, std::move(*result));
}

void Core::answer(http::Call& call, models::etcd::Result result) {
  if (result.error != models::etcd::Error::none) return call.finish(status_of(result));
  call.reply(front(result.revision).view(), std::move(result.body));
}

Shards::Done Core::answering(CallPtr call) {
  return [this, call = std::move(call)](models::etcd::Result result) {
    if (call->open()) answer(*call, std::move(result));
  };
}

void Core::reply(http::Call& call, const google::protobuf::MessageLite& response) {
  call.reply({}, Bytes::adopt(response.SerializeAsString()));
}

void Core::send(http::Call& call, const google::protobuf::MessageLite& response) {
  call.send({}, Bytes::adopt(response.SerializeAsString()));
}

}  // namespace quorate::api::etcd
