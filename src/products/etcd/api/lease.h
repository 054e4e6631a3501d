// etcdserverpb.Lease.
#pragma once

#include "etcd/api/core.h"
#include "etcd/api/router.h"

namespace quorate::api::etcd {

class LeaseService {
 public:
  explicit LeaseService(Core& core) : core_(core) {}
  void add_to(Router& router);

 private:
  void grant(CallPtr call, const Message& message);
  void time_to_live(CallPtr call, const Message& message);

  Core& core_;
  std::size_t renewing_ = 0;  // keep-alives without an answer, of all streams
};

// A lease id no client has chosen: random, positive.
std::int64_t choose_lease(Core& core);

}  // namespace quorate::api::etcd
