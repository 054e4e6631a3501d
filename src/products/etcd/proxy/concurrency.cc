// v3lockpb.Lock and v3electionpb.Election.
#include "api/proto/lock.pb.h"
#include "etcd/proxy/calls.h"
#include "etcd/proxy/client/contest.h"

namespace quorate::proxy {
namespace {

namespace election = v3electionpb;

// Ends a wait together with its call.
struct Waiting final : http::CallStream {
  explicit Waiting(Handle given) : handle(std::move(given)) {}
  Handle handle;
};

template <class Then>
auto or_library_error(const CallPtr& call, Then then) {
  return [call, then](const auto& reply) {
    reply ? then(*call, *reply) : call->finish(api::etcd::as_of_library(reply.error()));
  };
}

// The responses to Unlock, Proclaim and Resign hold a header and nothing else.
constexpr auto reply_header = [](http::Call& call, const auto& result) {
  election::ResignResponse response;
  *response.mutable_header() = result.header();
  Core::reply(call, response);
};

void serve(Client& cluster, const CallPtr& call, const v3lockpb::LockRequest& request) {
  election::CampaignRequest contest;
  contest.set_name(request.name());
  contest.set_lease(request.lease());
  const auto won = or_library_error(call, [](http::Call& open, const election::CampaignResponse& turn) {
    v3lockpb::LockResponse response;
    *response.mutable_header() = turn.header();
    response.set_key(turn.leader().key());
    Core::reply(open, response);
  });
  call->attach(std::make_unique<Waiting>(campaign(cluster, contest, metadata_of(*call), won)));
}

void serve(Client& cluster, const CallPtr& call, const v3lockpb::UnlockRequest& request) {
  pb::DeleteRangeRequest removal;
  removal.set_key(request.key());
  cluster.call(client::rpc::delete_range, removal, metadata_of(*call), or_library_error(call, reply_header));
}

void serve(Client& cluster, const CallPtr& call, const election::CampaignRequest& request) {
  call->attach(std::make_unique<Waiting>(
      campaign(cluster, request, metadata_of(*call), or_library_error(call, &Core::reply))));
}

void serve(Client& cluster, const CallPtr& call, const election::ProclaimRequest& request) {
  if (!request.has_leader()) return call->finish(api::etcd::fault::leader_missing);
  const auto& leader = request.leader();
  cluster.call(
      client::rpc::txn, if_created(leader.key(), leader.rev(), proclamation(leader, request.value())),
      metadata_of(*call), or_library_error(call, [](http::Call& open, const pb::TxnResponse& result) {
        result.succeeded() ? reply_header(open, result) : open.finish(api::etcd::fault::election_not_leader);
      }));
}

void serve(Client& cluster, const CallPtr& call, const election::ResignRequest& request) {
  if (!request.has_leader()) return call->finish(api::etcd::fault::leader_missing);
  cluster.call(client::rpc::txn, resignation(request.leader()), metadata_of(*call),
               or_library_error(call, reply_header));
}

void serve(Client& cluster, const CallPtr& call, const election::LeaderRequest& request) {
  const auto tell = or_library_error(call, [](http::Call& open, const election::LeaderResponse& found) {
    if (!found.has_kv()) return open.finish(api::etcd::fault::election_no_leader);
    if (!open.method().server_streams) return Core::reply(open, found);
    constexpr std::size_t most_unread_bytes = 8U << 20U;
    static constexpr http::Limit unread{"its Observe is ended, because it left 8 MiB unread", ""};
    if (open.queued() < most_unread_bytes) return Core::send(open, found);
    open.struck(unread);
    open.finish(api::etcd::fault::too_many_requests);
  });
  if (!call->method().server_streams) return find_leader(cluster, request.name(), metadata_of(*call), tell);
  call->attach(std::make_unique<Waiting>(observe(cluster, request.name(), metadata_of(*call), tell)));
}

template <class Asked>
auto serving(Client& cluster) {
  return [&cluster](const CallPtr& call, const Message& message) {
    Asked request;
    if (api::etcd::parse(*call, message, request)) serve(cluster, call, request);
  };
}

template <class Asked, class Response>
void add_unary(Router& router, Client& cluster, const char* path) {
  router.unary<Asked, Response>(path, serving<Asked>(cluster));
}

}  // namespace

void add_concurrency(Router& router, Client& cluster) {
  using namespace v3electionpb;
  add_unary<v3lockpb::LockRequest, v3lockpb::LockResponse>(router, cluster, "/v3lockpb.Lock/Lock");
  add_unary<v3lockpb::UnlockRequest, v3lockpb::UnlockResponse>(router, cluster, "/v3lockpb.Lock/Unlock");
  add_unary<CampaignRequest, CampaignResponse>(router, cluster, "/v3electionpb.Election/Campaign");
  add_unary<ProclaimRequest, ProclaimResponse>(router, cluster, "/v3electionpb.Election/Proclaim");
  add_unary<ResignRequest, ResignResponse>(router, cluster, "/v3electionpb.Election/Resign");
  add_unary<LeaderRequest, LeaderResponse>(router, cluster, "/v3electionpb.Election/Leader");
  router.server_stream<LeaderRequest, LeaderResponse>("/v3electionpb.Election/Observe",
                                                      serving<LeaderRequest>(cluster));
}

}  // namespace quorate::proxy
