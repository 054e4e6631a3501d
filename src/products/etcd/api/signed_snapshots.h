// Snapshots that a signed command took. Every node makes the same file of one, so a client can compare them
// part by part.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "etcd/api/core.h"

namespace quorate::api::etcd {

class SignedSnapshots {
 public:
  explicit SignedSnapshots(Core& core) : core_(core) {}

  // Keeps the latest four, each until it is read or has been idle for a minute.
  void keep(std::string_view name, std::shared_ptr<const storage::Reader> state);
  void serve(const CallPtr& call, const std::string& name, std::uint64_t part);

 private:
  struct Kept;
  void expire_later(const std::shared_ptr<Kept>& kept);
  void work(const std::shared_ptr<Kept>& kept);
  void reply(const std::shared_ptr<Kept>& kept);

  Core& core_;
  std::deque<std::shared_ptr<Kept>> kept_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace quorate::api::etcd
