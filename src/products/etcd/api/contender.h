// One call that waits for its turn in a queue of keys (see concurrency.h), and what both sides of it share.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "api/proto/kv.pb.h"
#include "etcd/api/core.h"

namespace quorate::api::etcd {

[[nodiscard]] std::string prefix_of(const std::string& name);  // "name/"
[[nodiscard]] std::string prefix_end(
    const std::string& prefix);  // the first key behind all that begin with it

[[nodiscard]] etcdserverpb::RangeRequest all_of(const std::string& prefix);

// The key of `prefix` that was created first: lock owner, leader. Null if there is none. `found` is called
// only while the call is open, and perhaps at once.
using Found = std::function<void(const mvccpb::KeyValue* record, std::int64_t revision)>;
void first_created(Core& core, CallPtr call, const std::string& prefix, Found found);

struct Contest {
  std::string name;
  std::string value;
  std::int64_t lease = 0;  // 0: one is granted
};
struct Turn {
  std::string key;
  std::int64_t created = 0;  // create revision of the key
  std::int64_t lease = 0;
};

// Waits in the background of `call`; `won` is called when the turn has come, and answers the call. A call
// that ends before that leaves the queue.
void contend(Core& core, const CallPtr& call, Contest contest,
             std::function<void(http::Call&, const Turn&)> won);

}  // namespace quorate::api::etcd
