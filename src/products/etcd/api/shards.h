// What answers for the keys of a sharded keyspace (src/products/etcd/shard). Writes reach it through
// Backend::propose.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

#include "etcd/model/caller.h"
#include "etcd/model/etcd_model.h"
#include "etcd/model/tables.h"
#include "storage/engine.h"

namespace quoratepb {
class ShardChangeRequest;
class ShardConcludeRequest;
class ShardHoldRequest;
}  // namespace quoratepb

namespace quorate::api::etcd {

class Core;
class Router;

class Shards {
 public:
  using Done = std::move_only_function<void(models::etcd::Result)>;

  // The whole keyspace at one revision.
  struct Whole {
    struct Event {
      models::etcd::Position at;
      bool deleted = false;
      std::string_view key;
      std::string_view tail;
    };
    struct Part {  // good during the call
      std::vector<Event> events;
      bool last = false;
    };
    using Take = std::move_only_function<void(const std::expected<Part, models::etcd::Result>&)>;

    std::shared_ptr<const storage::Reader> rest;  // a state with all but keys and history
    std::function<void(Take)> next;  // of the history, in order. After the last part comes the first again
  };
  using Gathered = std::expected<Whole, models::etcd::Result>;

  Shards() = default;
  Shards(const Shards&) = delete;
  Shards& operator=(const Shards&) = delete;
  virtual ~Shards() = default;

  [[nodiscard]] virtual bool active() const = 0;  // else the model has the keys

  // While active(). They take the place of the model's, and are as fresh as its state.
  virtual void read(const etcdserverpb::RangeRequest& request, Done done) = 0;
  virtual void read(const etcdserverpb::TxnRequest& request, Done done) = 0;
  virtual void hash_kv(std::int64_t revision, Done done) = 0;
  // The keys as LeaseTimeToLiveResponse has them, if the caller may read them. Lease 0: it may read those of
  // all.
  virtual void lease_keys(const models::etcd::Caller& caller, std::int64_t lease, Done done) = 0;
  virtual void gather(std::move_only_function<void(Gathered)> done) = 0;

  [[nodiscard]] virtual models::etcd::WatchHub& watches() = 0;  // active or not: watchers move with the keys

  // quoratepb.Shards. The body of a result is the response.
  virtual void list(Done done) = 0;
  virtual void change(const quoratepb::ShardChangeRequest& request, Done done) = 0;
  virtual void hold(const models::etcd::Caller& caller, const quoratepb::ShardHoldRequest& request,
                    Done done) = 0;
  virtual void conclude(const quoratepb::ShardConcludeRequest& request, Done done) = 0;
};

void add_shards(Router& router, Core& core);  // if the backend has them

}  // namespace quorate::api::etcd
