// quoratepb.Keyspaces: what the node carries, and under which protocols. And the way to quoratepb.Pool.
#pragma once

#include <map>
#include <memory>

#include "etcd/api/core.h"
#include "etcd/api/router.h"

namespace quorate::api::etcd {

class KeyspacesService {
 public:
  explicit KeyspacesService(Core& core) : core_(core) {}
  void add_to(Router& router);

 private:
  void list(http::Call& call);
  void set_protocol(CallPtr call, const Message& message);
  void survey_pool(CallPtr call, const Message& message);
  void change_pool(CallPtr call, const Message& message);
  [[nodiscard]] PoolAdmin* pool_for(http::Call& call);  // null, and the call is answered, if there is none
  [[nodiscard]] std::uint64_t hold(CallPtr call);

  Core& core_;
  std::map<std::uint64_t, CallPtr> held_;  // they wait for what may outlast this service
  std::uint64_t last_held_ = 0;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::api::etcd
