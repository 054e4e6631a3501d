// A sharded keyspace at one revision, for a snapshot. Its history comes in order and in parts, so it may be
// of any size. No shard removes any of it while this exists, so it is the same each time that it is read.
#pragma once

#include <map>
#include <memory>
#include <vector>

#include "etcd/shard/reach.h"

namespace quorate::shard {

class Export {
 public:
  static Future<Or<std::shared_ptr<Export>>> begin(Reach& reach);
  Export(Reach& reach, std::uint64_t reader);

  // Leases, users and the like, as the state of a keyspace that has no shards and no keys.
  [[nodiscard]] std::shared_ptr<const storage::Reader> rest() const { return rest_; }

  struct Part {
    std::vector<Event> events{};
    bool last = false;
  };
  Future<Or<Part>> next();  // one at a time. After the last part comes the first again

 private:
  Future<Result> fetch(ShardId shard);

  Reach& reach_;
  const std::uint64_t reader_;
  const Revision at_;
  const Revision floor_;
  std::shared_ptr<const storage::Reader> rest_;
  std::map<ShardId, Page> pages_;  // what each has given beyond `from_`
  Position from_;
  Position last_;
};

}  // namespace quorate::shard
