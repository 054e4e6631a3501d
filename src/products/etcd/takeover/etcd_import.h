// Takes over what an etcd cluster had, from the data directories of its members, which are read only: etcd
// must not run on them. What comes of it is a snapshot, for a new cluster to begin with.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "etcd/takeover/etcd_replay.h"

namespace quorate::server::takeover {

struct EtcdDirectory {
  std::string data;  // --data-dir
  std::string log;   // --wal-dir; empty: below the data
};

struct Imported {
  std::int64_t revision = 0;
  std::string from;                        // whose history it is
  std::size_t members = 0;                 // whose votes counted
  std::size_t found = 0;                   // of them, here
  std::vector<std::string> warnings = {};  // as a restore of it gives them
  [[nodiscard]] bool majority() const { return 2 * found > members; }
};

// Of several members' directories it is the history of the one whom the others would elect: where they are a
// majority, all that was ever acknowledged is in it. `scratch` names a directory that is made, and removed
// again; `write` is given the snapshot, in order. `release` is the one that wrote the logs, if that is known.
[[nodiscard]] std::expected<Imported, std::string> import_etcd(
    const std::vector<EtcdDirectory>& directories, std::optional<EtcdRelease> release,
    const std::string& scratch, const std::function<void(std::string_view)>& write);

}  // namespace quorate::server::takeover
