// Lets code that reads a local store read shards. An attempt that lacks an answer fails. It runs again once
// that answer has come, and finds the earlier ones too.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>

#include "dashboard/subject.h"
#include "etcd/service/shard/sharding.h"

namespace quorate::server {

class ShardReads {
 public:
  explicit ShardReads(Sharding& sharding) : sharding_(&sharding) {}

  template <class T>
  using Told = dashboard::Subject::Told<T>;
  using Answers = std::map<std::string, models::etcd::Result>;  // by request

  template <class T>
  void run(std::function<Told<T>()> attempt, std::move_only_function<void(Told<T>)> done,
           Answers known = {}) {
    known_ = std::move(known);
    auto told = attempt();
    known = std::exchange(known_, {});
    const auto wanted = std::exchange(wanted_, std::nullopt);
    if (!wanted) return done(std::move(told));
    sharding_->read(*wanted, [this, alive = std::weak_ptr(alive_), request = wanted->SerializeAsString(),
                              attempt = std::move(attempt), done = std::move(done),
                              known = std::move(known)](models::etcd::Result result) mutable {
      if (alive.expired()) return;
      known.emplace(request, std::move(result));
      run<T>(std::move(attempt), std::move(done), std::move(known));
    });
  }

  // Within an attempt.
  [[nodiscard]] models::etcd::Result range(const etcdserverpb::RangeRequest& request) {
    if (const auto answer = known_.find(request.SerializeAsString()); answer != known_.end())
      return answer->second;
    wanted_ = request;
    return {models::etcd::Error::unavailable, 0, {}};
  }
  [[nodiscard]] models::etcd::Result part(etcdserverpb::RangeRequest request,
                                          models::etcd::RangeCursor& cursor) {
    request.set_limit(16);
    models::etcd::Result result = range(request);
    etcdserverpb::RangeResponse response;
    const bool read =
        result.error == models::etcd::Error::none && response.ParseFromString(result.body.str());
    cursor.done = !read || !response.more() || response.kvs().empty();
    if (!cursor.done) cursor.next = response.kvs().rbegin()->key() + '\0';
    return result;
  }

 private:
  Sharding* sharding_;
  Answers known_;
  std::optional<etcdserverpb::RangeRequest> wanted_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::server
