// The other end of the dashboard's buttons. Each node inherits a socket, on which it passes on what a person
// has pressed, and hears which nodes run and which links are cut. There is no port and no file to reach this
// by.
#pragma once

#include <chrono>
#include <expected>
#include <map>
#include <set>
#include <string>

#include "cli/dev/dev_plan.h"
#include "cli/dev/dev_processes.h"
#include "core/bytes.h"
#include "dashboard/dev_wire.h"

namespace quorate::cli {

class DevButtons {
 public:
  DevButtons(DevPlan& plan, DevProcesses& processes) : plan_(plan), processes_(processes) {}
  ~DevButtons();
  DevButtons(const DevButtons&) = delete;
  DevButtons& operator=(const DevButtons&) = delete;

  // As DevProcesses::start(), with the socket.
  [[nodiscard]] std::expected<int, std::string> start(const DevNode& node);
  void serve();                                                  // does what was pressed; it never waits
  [[nodiscard]] std::string address(const DevNode& node) const;  // of its dashboard

 private:
  void carry_out(const dashboard::DevOrder& order);
  [[nodiscard]] bool is_cut(std::uint64_t one, std::uint64_t other) const;
  void tell();

  DevPlan& plan_;
  DevProcesses& processes_;
  std::map<std::uint64_t, int> sockets_;  // of the nodes that run
  std::set<std::pair<std::uint64_t, std::uint64_t>> cut_;
  std::uint64_t isolated_ = 0;
  std::chrono::steady_clock::time_point isolated_until_;
  Bytes told_;
};

}  // namespace quorate::cli
