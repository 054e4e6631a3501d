// quoratepb.Signed: one node proposes a client's signed batch, and every node reports its receipt.
#pragma once

#include <deque>
#include <map>
#include <string>

#include "etcd/api/core.h"
#include "etcd/api/router.h"
#include "etcd/api/signed_snapshots.h"
#include "etcd/model/signers.h"

namespace quorate::api::etcd {

class SignedService final : private models::etcd::SignersObserver {
 public:
  explicit SignedService(Core& core);
  ~SignedService() override;
  void add_to(Router& router);

 private:
  class Waiter;
  using Waiting = std::multimap<std::string, http::Call*>;  // by the batch's name

  void identify(http::Call& call);
  void submit(const CallPtr& call, const Message& message);
  void await(http::Call& call, const std::string& name);
  [[nodiscard]] Status check_caller(const http::Call& call, const models::etcd::SignedBatch& told);
  void relay(const CallPtr& call, const models::etcd::Batch& batch, const Bytes& command);
  void reply(http::Call& call, const Bytes& receipt);
  void receipted(const std::string& batch_name, const Bytes& receipt) override;
  void snapshot_taken(std::string_view name, std::shared_ptr<const storage::Reader> state) override {
    snapshots_.keep(name, std::move(state));
  }

  Core& core_;
  models::etcd::Signers* signers_;
  SignedSnapshots snapshots_;
  std::shared_ptr<Waiting> waiting_ = std::make_shared<Waiting>();
  // A batch may be applied here before its client asks.
  std::map<std::string, Bytes> recent_;
  std::deque<std::string> recent_order_;
  std::size_t recent_bytes_ = 0;
};

}  // namespace quorate::api::etcd
