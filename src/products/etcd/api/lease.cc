#include "etcd/api/lease.h"

#include <algorithm>

#include "etcd/api/levels.h"

namespace quorate::api::etcd {

namespace pb = etcdserverpb;
using models::etcd::Op;

namespace {

// Unanswered keep-alives of all streams. Beyond that, each stream has one at a time.
constexpr std::size_t most_renewing = 16'384;

// A client renews all its leases in one burst. It is made to wait, since a refusal would cost it leases.
class KeepAliveStream final : public http::CallStream {
 public:
  KeepAliveStream(Core& core, http::Call& call, std::size_t& renewing)
      : core_(core), call_(&call), renewing_(renewing) {}

  void message(Message message) override {
    pb::LeaseKeepAliveRequest request;
    if (!parse(*call_, message, request)) return;
    const auto who = core_.callers.of(*call_);
    if (!who) return call_->finish(who.error());
    ++pending_;
    ++renewing_;
    if (full()) call_->pause();
    core_.submit(on_behalf(*who, std::move(message).tagged(static_cast<std::uint8_t>(Op::lease_keep_alive))),
                 [&core = core_, &renewing = renewing_, call = CallPtr(call_),
                  id = request.id()](replica::Outcome<Bytes> outcome) {
                   --renewing;
                   answer(core, *call, id, outcome);
                 });
  }
  void writable() override {
    if (!full()) call_->resume();
  }
  void half_closed() override {
    half_closed_ = true;
    if (pending_ == 0) call_->finish({});
  }

 private:
  // An unknown lease is told by a TTL of 0, not by an error: the stream serves other leases too.
  static void answer(Core& core, http::Call& call, std::int64_t id, const replica::Outcome<Bytes>& outcome) {
    if (!call.open()) return;  // with it went the stream
    auto result = decode(outcome);
    if (!result) return call.finish(std::move(result.error()));
    if (result->error == models::etcd::Error::lease_not_found) {
      Front front = core.front(result->revision);
      front.field(2, static_cast<std::uint64_t>(id));
      call.send(front.view(), {});
    } else if (result->error != models::etcd::Error::none) {
      return call.finish(status_of(result->error));
    } else {
      call.send(core.front(result->revision).view(), std::move(result->body));
    }
    if (auto* stream = static_cast<KeepAliveStream*>(call.stream())) stream->answered();
  }
  void answered() {
    if (--pending_ == 0 && half_closed_) return call_->finish({});
    writable();
  }
  [[nodiscard]] bool full() const {
    return !call_->has_room() || pending_ >= core_.settings().max_keep_alives ||
           (pending_ != 0 && renewing_ >= most_renewing);
  }

  Core& core_;
  http::Call* call_;
  std::size_t& renewing_;
  std::size_t pending_ = 0;
  bool half_closed_ = false;
};

// Only shards know the keys of a lease, and so whether the caller may hear of it.
void add_sharded_keys(Core& core, const CallPtr& call, std::int64_t lease, models::etcd::Result result) {
  const auto who = core.callers.of(*call);
  if (!who) return call->finish(who.error());
  core.shards()->lease_keys(
      *who, lease,
      [result = std::move(result), answer = core.answering(call)](models::etcd::Result keys) mutable {
        if (keys.error != models::etcd::Error::none) return answer(std::move(keys));
        result.body = Bytes::adopt(result.body.str() + keys.body.str());
        answer(std::move(result));
      });
}

}  // namespace

void LeaseService::add_to(Router& router) {
  router.unary<pb::LeaseGrantRequest, pb::LeaseGrantResponse>(
      "/etcdserverpb.Lease/LeaseGrant",
      [this](CallPtr call, const Message& m) { grant(std::move(call), m); });
  router.unary<pb::LeaseRevokeRequest, pb::LeaseRevokeResponse>(
      "/etcdserverpb.Lease/LeaseRevoke", [this](CallPtr call, Message m) {
        pb::LeaseRevokeRequest request;
        if (parse(*call, m, request)) core_.propose(std::move(call), Op::lease_revoke, std::move(m));
      });
  router.bidirectional<pb::LeaseKeepAliveRequest, pb::LeaseKeepAliveResponse>(
      "/etcdserverpb.Lease/LeaseKeepAlive",
      [this](const CallPtr& call) { return std::make_unique<KeepAliveStream>(core_, *call, renewing_); });
  router.unary<pb::LeaseTimeToLiveRequest, pb::LeaseTimeToLiveResponse>(
      "/etcdserverpb.Lease/LeaseTimeToLive",
      [this](CallPtr call, const Message& m) { time_to_live(std::move(call), m); });
  router.unary<pb::LeaseLeasesRequest, pb::LeaseLeasesResponse>(
      "/etcdserverpb.Lease/LeaseLeases", [this](CallPtr call, const Message&) {
        core_.linearizable_with_room(std::move(call), [this](const CallPtr& ready) {
          if (core_.callers.refuses(*ready, core_.backend().engine())) return;
          if (core_.shards() == nullptr) return core_.answer(*ready, core_.model().lease_leases());
          add_sharded_keys(core_, ready, 0, core_.model().lease_leases());
        });
      });
}

// Of 53 bits, the first of them set: jq, JavaScript and others read numbers of JSON as floating point, and
// would round longer ones.
std::int64_t choose_lease(Core& core) {
  constexpr std::uint64_t first = std::uint64_t{1} << 52U;
  return static_cast<std::int64_t>(first | core.random() >> 12U);
}

void LeaseService::grant(CallPtr call, const Message& message) {
  pb::LeaseGrantRequest request;
  if (!parse(*call, message, request)) return;
  if (!core_.has_room(call, message.size())) return;
  // Chosen in front of the log, as the id is: every replica must grant the same.
  request.set_ttl(std::max(request.ttl(), core_.settings().min_lease_ttl));
  if (request.id() == 0) request.set_id(choose_lease(core_));
  core_.propose(*call, Op::lease_grant, request,
                [this, call](const replica::Outcome<Bytes>& outcome) { core_.answer(*call, outcome); });
}

void LeaseService::time_to_live(CallPtr call, const Message& message) {
  auto request = std::make_shared<pb::LeaseTimeToLiveRequest>();
  if (!parse(*call, message, *request)) return;
  const auto read = [this, request](const CallPtr& ready) {
    if (core_.callers.refuses(*ready, *request, core_.backend().engine())) return;
    auto result = core_.model().lease_time_to_live(*request);
    if (result.error == models::etcd::Error::lease_not_found) {  // told by a TTL of -1
      pb::LeaseTimeToLiveResponse response;
      core_.fill(*response.mutable_header(), result.revision);
      response.set_id(request->id());
      response.set_ttl(-1);
      return Core::reply(*ready, response);
    }
    if (request->keys() && request->id() != 0 && core_.shards() != nullptr)
      return add_sharded_keys(core_, ready, request->id(), std::move(result));
    core_.answer(*ready, std::move(result));
  };
  if (!request->keys()) return core_.linearizable(std::move(call), read);
  linearizable_keys(core_, std::move(call), [this, read](const CallPtr& ready) {
    core_.when_room(ready, [this, ready, read](bool) { core_.settled(ready, read); });
  });
}

}  // namespace quorate::api::etcd
