// Applies the end of etcd's log to the state from its store. The log holds requests, not their outcomes, and
// releases of etcd differ in the rights that they check. So each request is judged as the release did.
#pragma once

#include <deque>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "etcd/takeover/etcd_log.h"
#include "storage/engine.h"

namespace quorate::server::takeover {

struct EtcdRelease {
  unsigned minor = 4;
  // etcd's files do not tell it. Without it, a member may also run the next minor version, as in an upgrade.
  std::optional<unsigned> patch = {};

  // Of "3.5.21"; nothing if it is no release from 3.4 on.
  [[nodiscard]] static std::optional<EtcdRelease> parse(std::string_view text);
};

// Stops at an entry whose outcome in etcd is unknown, or can not be had here. The error names it.
[[nodiscard]] std::expected<void, std::string> replay_etcd_log(const std::deque<EtcdEntry>& entries,
                                                               EtcdRelease release, storage::Engine& engine);

}  // namespace quorate::server::takeover
