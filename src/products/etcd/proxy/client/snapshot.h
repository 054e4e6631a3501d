// A snapshot file of which f + 1 nodes gave every part alike. A signed command fixes its place in the log.
#pragma once

#include "etcd/proxy/client/client.h"
#include "storage/seal.h"

namespace quorate::proxy {

class Snapshot : public std::enable_shared_from_this<Snapshot> {
 public:
  using Told = std::function<void(Reply<pb::SnapshotResponse>)>;

  // Must be owned by a shared_ptr.
  Snapshot(Client& cluster, Metadata metadata) : cluster_(cluster), metadata_(std::move(metadata)) {}

  // One part at a time, until complete(). The last part is the file's SHA-256, as with etcd.
  void next(const Told& done);
  [[nodiscard]] bool complete() const { return complete_; }

 private:
  void fetch(const Told& done);

  Client& cluster_;
  Metadata metadata_;
  std::string name_ = std::to_string(random_number());
  pb::SnapshotResponse last_;
  std::uint64_t parts_ = 0;
  storage::Sha256 hash_;
  bool complete_ = false;
};

}  // namespace quorate::proxy
