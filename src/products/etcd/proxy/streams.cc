// The streaming methods other than watches and elections.
#include "api/proto/health.pb.h"
#include "etcd/proxy/calls.h"
#include "etcd/proxy/client/snapshot.h"

namespace quorate::proxy {
namespace {

using grpc::health::v1::HealthCheckRequest;
using grpc::health::v1::HealthCheckResponse;

// Each renewal is a signed command.
class Renewals final : public http::CallStream {
 public:
  Renewals(Client& cluster, http::Call& call) : cluster_(cluster), call_(call) {}

  void message(Message message) override {
    ++awaited_;
    if (full()) call_.pause();
    cluster_.call({client::rpc::lease_keep_alive.path, std::string(message.view()), metadata_of(call_)},
                  while_open(call_, [this](std::string response) {
                    call_.send({}, Bytes::adopt(std::move(response)));
                    count_down();
                  }));
  }
  void half_closed() override { count_down(); }
  void writable() override {
    if (!full()) call_.resume();
  }

 private:
  void count_down() { --awaited_ == 0 ? call_.finish({}) : writable(); }
  [[nodiscard]] bool full() const { return !call_.has_room() || awaited_ > 1'024; }

  Client& cluster_;
  http::Call& call_;
  std::size_t awaited_ = 1;  // the answers, and the end of the requests
};

// The range is agreed on as a whole, then handed out in parts. The last part has the header and the count.
class RangeParts final : public http::CallStream {
 public:
  RangeParts(http::Call& call, pb::RangeResponse whole) : call_(call), whole_(std::move(whole)) {
    records_.Swap(whole_.mutable_kvs());
  }

  void writable() override {
    constexpr std::size_t part_bytes = 256U << 10U;
    while (call_.has_room()) {
      pb::RangeStreamResponse part;
      auto& range = *part.mutable_range_response();
      for (std::size_t bytes = 0; bytes < part_bytes && sent_ < records_.size(); ++sent_) {
        bytes += records_[sent_].ByteSizeLong();
        range.add_kvs()->Swap(&records_[sent_]);
      }
      if (sent_ == records_.size()) {
        range.MergeFrom(whole_);
        return Core::reply(call_, part);
      }
      Core::send(call_, part);
    }
  }

 private:
  http::Call& call_;
  pb::RangeResponse whole_;
  google::protobuf::RepeatedPtrField<mvccpb::KeyValue> records_;
  int sent_ = 0;
};

class SnapshotParts final : public http::CallStream {
 public:
  SnapshotParts(Client& cluster, http::Call& call)
      : call_(call), file_(std::make_shared<Snapshot>(cluster, metadata_of(call))) {}

  void writable() override {
    if (!call_.has_room() || std::exchange(fetching_, true)) return;
    std::shared_ptr(file_)->next(while_open(call_, [this](const pb::SnapshotResponse& part) {
      if (file_->complete()) return Core::reply(call_, part);
      Core::send(call_, part);
      fetching_ = false;
      writable();
    }));
  }

 private:
  http::Call& call_;
  std::shared_ptr<Snapshot> file_;
  bool fetching_ = false;
};

// Checks once a second, and tells each change.
void watch_health(Client& cluster, const CallPtr& call, const HealthCheckRequest& request,
                  HealthCheckResponse::ServingStatus told) {
  if (!call->open()) return;
  constexpr client::Rpc<HealthCheckRequest, HealthCheckResponse> check{"/grpc.health.v1.Health/Check"};
  cluster.call(check, request, {}, [&cluster, call, request, told](const Reply<HealthCheckResponse>& reply) {
    HealthCheckResponse now;
    now.set_status(reply ? reply->status() : HealthCheckResponse::NOT_SERVING);
    if (!reply && reply.error().code == Code::not_found) now.set_status(HealthCheckResponse::SERVICE_UNKNOWN);
    if (now.status() != told) Core::send(*call, now);
    cluster.nodes().after(std::chrono::seconds(1), [&cluster, call, request, now] {
      watch_health(cluster, call, request, now.status());
    });
  });
}

void pour(http::Call& call, std::unique_ptr<http::CallStream> stream) {
  call.attach(std::move(stream));
  call.writable();
}

}  // namespace

void add_streams(Router& router, Client& cluster) {
  router.bidirectional<pb::LeaseKeepAliveRequest, pb::LeaseKeepAliveResponse>(
      std::string(client::rpc::lease_keep_alive.path),
      [&cluster](const CallPtr& call) { return std::make_unique<Renewals>(cluster, *call); });
  router.server_stream<pb::RangeRequest, pb::RangeStreamResponse>(
      "/etcdserverpb.KV/RangeStream", [&cluster](const CallPtr& call, const Message& message) {
        pb::RangeRequest request;
        if (!api::etcd::parse(*call, message, request)) return;
        cluster.call(client::rpc::range, request, metadata_of(*call),
                     while_open(*call, [call](pb::RangeResponse whole) {
                       pour(*call, std::make_unique<RangeParts>(*call, std::move(whole)));
                     }));
      });
  router.server_stream<pb::SnapshotRequest, pb::SnapshotResponse>(
      std::string(client::rpc::snapshot.path), [&cluster](const CallPtr& call, const Message&) {
        pour(*call, std::make_unique<SnapshotParts>(cluster, *call));
      });
  router.server_stream<HealthCheckRequest, HealthCheckResponse>(
      "/grpc.health.v1.Health/Watch", [&cluster](const CallPtr& call, const Message& message) {
        HealthCheckRequest request;
        if (api::etcd::parse(*call, message, request))
          watch_health(cluster, call, request, HealthCheckResponse::UNKNOWN);
      });
}

}  // namespace quorate::proxy
