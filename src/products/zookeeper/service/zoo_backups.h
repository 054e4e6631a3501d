// The backups that clients of a ZooKeeper keyspace are reading. Each shows the state of one moment.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>

#include "runtime/keyspace.h"
#include "storage/backup.h"
#include "storage/seal.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::server {

class ZooBackups {
 public:
  // Takes a BackupRequest, and gives the encoded BackupResponse.
  [[nodiscard]] std::string next_piece(runtime::Keyspace& keyspace, const models::znode::Request& request);
  // An open backup keeps old rows on the disk, so one that is no longer read must end.
  void drop_idle();

 private:
  struct Reading {
    storage::BackupWriter writer;
    storage::Sha256 checksum = {};
    std::int64_t offset = 0;
    std::chrono::steady_clock::time_point last_read = {};
  };
  std::map<std::int64_t, Reading> by_session_;
};

}  // namespace quorate::server
