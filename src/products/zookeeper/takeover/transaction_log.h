// ZooKeeper's log of transactions, in files named log.ZXID.
#pragma once

#include <expected>
#include <filesystem>
#include <string>

#include "zookeeper/takeover/data_directory.h"

namespace quorate::server::takeover::zookeeper {

// Carries out what follows the snapshot that `past` holds. ZooKeeper goes over gaps in silence; here they are
// noted as losses.
[[nodiscard]] std::expected<void, std::string> replay_logs(const std::filesystem::path& directory,
                                                           const Rules& rules, Past& past);

}  // namespace quorate::server::takeover::zookeeper
