// Makes one node the only member of a new cluster, with the best data that the surviving directories hold.
// The cluster has a new id, so the old members are refused. `quorate recover` and --force-new-cluster both do
// this.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "config/config.h"
#include "recovery/survivors.h"
#include "runtime/restore.h"

namespace quorate::recovery {

struct Request {
  Location node;                           // that goes on. The caller has locked it
  const server::Config* config = nullptr;  // of that node; null: its data tells what it has
  std::vector<Location> others{};          // are only read
  bool log_may_be_lost = false;
  bool dry_run = false;  // nothing may be written into the node's directory
};

struct Plan {
  struct Keyspace {
    std::string title;  // with its model and protocol
    Findings findings;  // `kept` is empty if the keyspace is lost
  };
  std::vector<std::string> sources{};
  std::vector<Keyspace> keyspaces{};
  // Losses beyond the lost members' last writes. An operator has to agree to each, so the flag refuses them.
  std::vector<std::string> objections{};
  std::vector<std::string> cautions{};
  std::vector<std::string> next_steps{};
};

// Every function throws std::runtime_error.
class NewCluster {
 public:
  explicit NewCluster(Request request);  // reads and replays all, and changes no data

  [[nodiscard]] const Plan& plan() const { return plan_; }
  void carry_out();

 private:
  struct Kept {
    Salvaged data;
    bool configured = false;  // the node has it as a keyspace of its own, and not from a pool
    Restart restart{};
  };

  void read_directories();
  [[nodiscard]] const server::Keyspace* in_configuration(const std::string& name) const;
  [[nodiscard]] bool is_own(const std::string& name) const;
  void plan_keyspace(const std::string& name);
  void choose_identity();
  void plan_next_steps();
  [[nodiscard]] runtime::RestoreConfig restore_of(const Kept& keyspace, const Location& built) const;
  [[nodiscard]] std::vector<Write> records_of(const Kept& keyspace) const;
  void write_seed(cluster::Delta charter, ClusterId cluster, const Location& built) const;

  Request request_;
  std::deque<DirectoryLock> locks_;
  std::optional<Scratch> scratch_;
  std::optional<Survivors> survivors_;
  const NodeDirectory* own_ = nullptr;  // null: the node's directory is empty
  runtime::Identity identity_;
  std::vector<Kept> kept_;
  Plan plan_;
};

}  // namespace quorate::recovery
