// The backups that clients of a ZooKeeper keyspace are reading. Each shows the state of one moment.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "server/service.h"
#include "zookeeper/model/znode_model.h"

namespace quorate::server {

extern const backup::Format zookeeper_backup;

class ZooBackups {
 public:
  // Takes a BackupRequest, and gives the encoded BackupResponse to `done`.
  void next_piece(const Served& served, const models::znode::Request& request,
                  std::function<void(std::string)> done);
  // An open backup keeps old rows on the disk, so one that is no longer read must end.
  void drop_idle();

 private:
  struct Reading {
    backup::StreamPtr file;
    std::int64_t offset = 0;  // -1 while a piece is being made
    std::chrono::steady_clock::time_point last_read = {};
  };
  std::map<std::int64_t, Reading> by_session_;
};

}  // namespace quorate::server
