// etcdserverpb.KV.
#pragma once

#include "etcd/api/core.h"
#include "etcd/api/router.h"

namespace quorate::api::etcd {

class KvService {
 public:
  explicit KvService(Core& core) : core_(core) {}
  void add_to(Router& router);

 private:
  void range(CallPtr call, const Message& message);
  void range_stream(CallPtr call, const Message& message);
  void put(CallPtr call, Message message);
  void delete_range(CallPtr call, Message message);
  void txn(CallPtr call, Message message);
  // From the state as it is.
  void range_now(const CallPtr& call, const etcdserverpb::RangeRequest& request);
  void read_txn_now(const CallPtr& call, const etcdserverpb::TxnRequest& request);

  template <class Request>
  void answer(const CallPtr& call, const Request& request, models::etcd::Reading reading);
  template <class Request>
  void read_in_portions(const CallPtr& call, const Request& request);
  template <class Request>
  void write(CallPtr call, models::etcd::Op op, Message message, Request request);
  [[nodiscard]] bool refuses(http::Call& call, const etcdserverpb::RangeRequest& request);
  [[nodiscard]] bool refuses(http::Call& call, const etcdserverpb::TxnRequest& request);

  Core& core_;
  etcdserverpb::PutRequest put_;  // parsed into over and over, for its buffers
};

// What etcd's server checks of a request before it reaches the log (server/etcdserver/api/v3rpc, key.go).
[[nodiscard]] Status validate(const etcdserverpb::RangeRequest& request);
[[nodiscard]] Status validate(const etcdserverpb::PutRequest& request);
[[nodiscard]] Status validate(const etcdserverpb::DeleteRangeRequest& request);
[[nodiscard]] Status validate(const etcdserverpb::TxnRequest& request, int max_ops);

}  // namespace quorate::api::etcd
