// A client of etcd's API that believes no single node. It signs its writes, and returns what f + 1 nodes say
// alike of an ordered command or n - f of a read. Everything runs on the thread of the loop.
//
//   client::Loop loop;
//   auto cluster = proxy::Client::create(loop, options, proxy::random_key()).value();
//   auto response = cluster->call(client::rpc::put, request);
//
// Watches are in watch.h, locks and elections in contest.h, snapshots in snapshot.h.
#pragma once

#include <deque>
#include <memory>
#include <type_traits>

#include "client/etcd.h"
#include "etcd/model/etcd_model.h"
#include "etcd/proxy/client/session.h"

namespace quorate::api::etcd {
class Aside;
}

namespace quorate::proxy {

namespace pb = etcdserverpb;

[[nodiscard]] crypto::Key random_key();

template <class Response>
using Reply = std::expected<Response, Status>;

template <class Response>
[[nodiscard]] Reply<Response> parsed(const Answer& answer) {
  if (!answer) return std::unexpected(answer.error());
  Response response;
  if (response.ParseFromString(*answer)) return response;
  return std::unexpected(Status{Code::internal, "not a valid " + response.GetTypeName()});
}

class Client {
 public:
  // `options` gives the time-outs and the endpoints: every voting member once, at least four.
  [[nodiscard]] static std::expected<std::unique_ptr<Client>, std::string> create(client::Loop& loop,
                                                                                  client::Options options,
                                                                                  const crypto::Key& key);
  ~Client();

  // Any method with one response, but for locks and elections. LeaseKeepAlive renews once. `done` may be
  // called before this returns.
  void call(const Request& request, Done done);
  template <class Asked, class Response>
  void call(const client::Rpc<Asked, Response>& rpc, const Asked& request, const Metadata& metadata,
            std::type_identity_t<std::function<void(Reply<Response>)>> done) {
    call({rpc.path, request.SerializeAsString(), metadata},
         [done = std::move(done)](const Answer& answer) { done(parsed<Response>(answer)); });
  }
  // Runs the loop until the answer is there.
  template <class Asked, class Response>
  Reply<Response> call(const client::Rpc<Asked, Response>& rpc, const Asked& request,
                       const Metadata& metadata = {}) {
    std::optional<Reply<Response>> reply;
    call(rpc, request, metadata, [&](Reply<Response> given) { reply.emplace(std::move(given)); });
    nodes_.loop().run_until([&] { return reply.has_value(); });
    return std::move(*reply);
  }

  // One signed command of the model.
  void order(models::etcd::Op op, std::string_view request, const Metadata& metadata, Decided done);
  // The verdict's revision was the keyspace's at some moment during the call.
  void revision(Decided done);
  // Headers carry the cluster's id as the member's: the answer is no single member's.
  [[nodiscard]] pb::ResponseHeader header(std::int64_t revision) const;

  [[nodiscard]] Nodes& nodes() { return nodes_; }
  [[nodiscard]] api::etcd::Aside& aside() { return *aside_; }
  [[nodiscard]] const std::string& public_key() const { return key_.public_bytes(); }
  [[nodiscard]] std::uint64_t ordered_reads() const { return ordered_reads_; }

 private:
  Client(client::Loop& loop, client::Options options, const crypto::Key& key);
  void route(const Request& request, const Decided& done);
  void read(const Request& request, Compare compare, Decided done, std::function<void()> order_instead);
  void range(const Request& request, const Decided& done);
  void txn(const Request& request, const Decided& done);
  void grant(const Request& request, const Decided& done);
  template <class Change>
  void with_hashed_password(models::etcd::Op op, const Request& request, const Decided& done);

  crypto::Key key_;
  Nodes nodes_;
  std::deque<Session> sessions_;
  std::unique_ptr<api::etcd::Aside> aside_;
  std::uint64_t cluster_ = 0;
  std::uint64_t ordered_reads_ = 0;
};

}  // namespace quorate::proxy
