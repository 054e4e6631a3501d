// What a gateway needs of the node that it runs on, which has a replica of the keyspace's first group. The
// server and the simulator implement it. No future is ready before its call returns.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <string>
#include <vector>

#include "core/atomic_commit.h"
#include "etcd/model/etcd_model.h"
#include "etcd/shard/future.h"
#include "etcd/shard/sequencer.h"
#include "replica/operations.h"

namespace quorate::shard {

struct Policy {
  bool automatic = false;             // shards split and merge by themselves
  std::uint32_t least = 1;            // shards
  std::uint64_t bytes = 256U << 20U;  // of one shard, with its history
  std::uint64_t load = 10'000;        // requests a second, of one shard
  bool goes_home = false;             // when the last two shards merge, the keys return to the first group
};

struct Settings {
  atomic_commit::Factory commit;
  // A turn that makes a shard wait for so long is given up. No promise rests on this, or on any other time.
  Duration patience = 500ms;
  Duration timeout = 4s;  // of a request
  Policy policy{};
};

class Host {
 public:
  enum class Way : std::uint8_t {
    command,
    nearest,  // a query of any replica, as it is
    fresh,    // a query of a replica that has all that is committed
  };
  using Answer = replica::Outcome<Bytes>;

  Host() = default;
  Host(const Host&) = delete;
  Host& operator=(const Host&) = delete;
  virtual ~Host() = default;

  [[nodiscard]] virtual Instant now() const = 0;
  virtual Future<Answer> after(Duration time) = 0;
  virtual void warn(const std::string& words) = 0;

  // The replica here. Its model has a Sequencer.
  [[nodiscard]] virtual etcd::EtcdModel& model() = 0;
  [[nodiscard]] virtual bool leads() const = 0;
  virtual Future<Answer> propose(Bytes command) = 0;  // the replica here has applied it when it is answered
  virtual Future<Answer> refresh() = 0;               // and then all that was committed before

  // One try, of bounded time. A command takes effect at most once; `timed_out` says that it may have.
  virtual Future<Answer> send(ShardId shard, Way way, Bytes request) = 0;
  // To the first group of another keyspace. `invalid`: that was dropped.
  virtual Future<Answer> send_abroad(std::uint64_t keyspace, Bytes command) = 0;

  // False if there is no pool yet, and the client is no operator of the cluster. `is_root`: it is root in
  // this keyspace, or the keyspace has no users.
  [[nodiscard]] virtual bool may_use_pool(bool /*is_root*/) { return true; }
  // The groups of shards. Both give the reason against it, or nothing.
  virtual Future<std::string> permit_shards() = 0;
  virtual Future<std::string> create_group(ShardId shard) = 0;  // may be repeated
  // With their bytes; 0: not known. Others below that id are dropped.
  virtual void keep_groups(std::map<ShardId, std::uint64_t> kept, ShardId below) = 0;
};

}  // namespace quorate::shard
