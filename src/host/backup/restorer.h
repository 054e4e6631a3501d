// Makes a new keyspace of a running pool from a backup (docs/adr/0034-one-way-to-back-up.md). It runs on the
// home lane, and does one restore at a time:
//
//   1. The node receives the file in DATA/restores/ID.
//   2. Another thread checks the file, and builds a state of it there.
//   3. The keyspace is created with one replica, at this node. Its settings name ID, so the replica opens
//   with that
//      state, also if the node crashes in between. No client ever sees the keyspace empty or half loaded.
//   4. The keyspace gets its other replicas, as any keyspace that grows.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>

#include "api/proto/backup.pb.h"
#include "cluster/pool.h"
#include "config/config.h"
#include "runtime/node.h"

namespace quorate::backup {

class Restorer {
 public:
  using State = std::expected<quoratepb::BackupRestoreState, std::string>;
  // Checks the request as `quorate keyspace create` does, and returns the command for the directory.
  using Plan = std::function<std::expected<cluster::Change, std::string>(
      const quoratepb::PoolCreate&, quoratepb::PoolChangeResponse& login)>;

  Restorer(runtime::Node& node, cluster::Pool& pool, const server::Config& config, Plan plan);
  ~Restorer();
  Restorer(const Restorer&) = delete;
  Restorer& operator=(const Restorer&) = delete;

  void begin(const quoratepb::BackupRestoreRequest& request, std::function<void(const State&)> done);
  [[nodiscard]] State go_on(const quoratepb::BackupUpload& upload);

 private:
  struct Job;

  [[nodiscard]] State accept(const quoratepb::BackupRestoreRequest& request);
  [[nodiscard]] std::expected<cluster::Create, std::string> creation_here(cluster::Spec spec) const;
  void watch_uploader();
  void prepare();
  void create();
  void grow();
  void end(std::string error, bool keep_files = false);

  runtime::Node& node_;
  cluster::Pool& pool_;
  const server::Config& config_;
  Plan plan_;
  std::shared_ptr<Job> job_;  // the one under way, or the last one
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// Called before a replica of the keyspace is opened at this node. If a state was prepared here for the
// keyspace, it becomes that of its founder.
[[nodiscard]] std::expected<void, std::string> take_prepared_state(const std::string& data_directory,
                                                                   const cluster::KeyspaceRow& row);

}  // namespace quorate::backup
