// The keys of a zoo.cfg that bound the load of a port, and shape what it reports. ZooKeeper's names are in
// brackets.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace quorate::api::zookeeper {

struct ThrottleTuning {     // (connection_throttle_…)
  std::int64_t tokens = 0;  // in a full bucket; 0: no throttle
  std::chrono::milliseconds fill_time{1};
  std::int64_t fill_count = 1;          // tokens in each fill_time
  std::int64_t new_session_weight = 1;  // tokens that it takes
  std::int64_t renewed_session_weight = 1;
  std::optional<std::chrono::milliseconds> freeze_time = {};  // between changes of the drop rate; none: 0
  double drop_increase = 0.02;
  double drop_decrease = 0.002;
  double decrease_ratio = 0;
};

struct Tuning {
  std::size_t outstanding = SIZE_MAX;     // (globalOutstandingLimit) requests of all clients
  std::size_t large_request = SIZE_MAX;   // (largeRequestThreshold) bytes, beyond which one is large
  std::size_t large_bytes = 100U << 20U;  // (largeRequestMaxBytes) of all large ones
  ThrottleTuning throttle = {};
  int listen_backlog = -1;  // (clientPortListenBacklog) below 1: the system's most
  std::chrono::milliseconds sessionless_timeout{10'000};             // (nio.sessionlessCnxnTimeout)
  std::optional<std::chrono::milliseconds> admin_idle_timeout = {};  // (admin.idleTimeout)
  std::string command_url = "/commands";                             // (admin.commandURL)
  // (ensembleAuthName) What clients may call this ensemble. Empty: anything. None: they may not name it.
  std::optional<std::vector<std::string>> ensemble_names = {};
  int init_limit = 10;  // (initLimit) only reported
  int sync_limit = 5;   // (syncLimit) likewise
};

}  // namespace quorate::api::zookeeper
