#include "process/control_groups.h"

#include <filesystem>
#include <fstream>
#include <sstream>

namespace quorate::server {

std::string own_groups() {
  std::ostringstream membership;
  membership << std::ifstream("/proc/self/cgroup").rdbuf();
  return membership.str();
}

std::uint64_t tightest_limit(const std::string& membership, const std::string& mounts,
                             const std::string& controller, const ReadLimit& read) {
  std::istringstream lines(membership);
  std::uint64_t least = 0;
  for (std::string line; std::getline(lines, line);) {  // number:controllers:path
    const auto first = line.find(':');
    const auto second = line.find(':', first + 1);
    if (first == std::string::npos || second == std::string::npos) continue;
    const auto controllers = "," + line.substr(first + 1, second - first - 1) + ",";
    const bool unified = controllers == ",,";
    if (!unified && !controllers.contains("," + controller + ",")) continue;
    const std::string mount = unified ? mounts : mounts + "/" + controller;
    for (std::filesystem::path group = line.substr(second + 1);; group = group.parent_path()) {
      const std::uint64_t limit = read(mount + group.string(), unified);
      if (limit != 0 && (least == 0 || limit < least)) least = limit;
      if (!group.has_relative_path()) break;
    }
  }
  return least;
}

}  // namespace quorate::server
