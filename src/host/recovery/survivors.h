// The best state of each keyspace that the directories of a cluster's stopped nodes hold between them. A
// recovery and a backup without a cluster both begin here.
#pragma once

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "config/config.h"
#include "recovery/replay.h"

namespace quorate::server {
struct Logless;
}

namespace quorate::recovery {

struct Salvaged {
  std::string name;
  std::string model{};
  std::string protocol{};                     // that the data ran last
  const cluster::KeyspaceRow* row = nullptr;  // null: no pool knows the keyspace
  std::string state{};                        // in the scratch directory; empty: no copy is left
  Membership members{};
  bool changed_protocol = false;
  Findings findings{};
  std::vector<std::string> damage{};  // of copies that could not be used
};

class Survivors {
 public:
  // Throws unless all directories are of one cluster. `scratch` must outlive this.
  Survivors(std::vector<NodeDirectory> directories, Scratch& scratch);

  [[nodiscard]] const std::vector<NodeDirectory>& directories() const { return directories_; }
  [[nodiscard]] const cluster::Atlas& atlas() const { return *atlas_; }  // the newest copy
  [[nodiscard]] std::string name_of(NodeId member) const;
  // Those that clients know: neither a pool's directory nor shards.
  [[nodiscard]] std::vector<std::string> keyspaces() const;
  [[nodiscard]] bool has_replica_of(const std::string& keyspace) const;

  // `configured` may be null. It tells what old or damaged data does not, and must fit what the data does
  // tell. A keyspace with shards comes out as one group.
  [[nodiscard]] Salvaged salvage(const std::string& name, const server::Keyspace* configured);

 private:
  using MakeModel = std::function<std::unique_ptr<models::Model>()>;

  [[nodiscard]] std::vector<ReplicaPlace> places_of(const std::string& name) const;
  void identify(Salvaged& keyspace, std::span<const ReplicaPlace> places,
                const server::Keyspace* configured) const;
  void salvage_log(Salvaged& keyspace, std::span<const ReplicaPlace> places, const MakeModel& make);
  void salvage_shards(Salvaged& keyspace, const Sharding& sharding);
  void salvage_stateful(Salvaged& keyspace, std::span<const ReplicaPlace> places,
                        const server::Logless& logless);
  void note_missing_voters(Salvaged& keyspace, std::span<const LogCopy> copies) const;

  std::vector<NodeDirectory> directories_;
  Scratch* scratch_;
  const cluster::Atlas* atlas_;
};

}  // namespace quorate::recovery
