#include <cmath>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <limits>
#include <sstream>
#include <string>
#include <string_view>
#include <vector>

#include <sys/resource.h>
#include <sys/stat.h>
#include <unistd.h>

#include "admin/prometheus.h"

namespace quorate::admin {

namespace {

// The fields of /proc/self/stat, by their numbers in proc(5). The program's name, the second, may hold blanks
// and brackets: it and what is no number are left out.
std::vector<double> process_numbers() {
  std::ifstream file("/proc/self/stat");
  std::string text((std::istreambuf_iterator<char>(file)), {});
  std::vector<double> numbers(4, 0);
  const auto behind = text.rfind(") ");
  if (behind == text.npos || behind + 3 >= text.size()) return {};
  std::istringstream rest(text.substr(behind + 3));
  for (double number = 0; rest >> number;) numbers.push_back(number);
  return numbers;
}

// Seconds since 1970 at which the system started.
double boot_time() {
  std::ifstream file("/proc/stat");
  for (std::string line; std::getline(file, line);) {
    if (line.starts_with("btime ")) return std::stod(line.substr(6));
  }
  return 0;
}

// Linux 6.2 and later say how many there are; before, they have to be looked through.
double open_descriptors() {
  constexpr const char* directory = "/proc/self/fd";
  struct stat known{};
  if (::stat(directory, &known) == 0 && known.st_size > 0) return static_cast<double>(known.st_size);
  std::error_code error;
  const std::filesystem::directory_iterator all(directory, error);
  return error ? 0 : static_cast<double>(std::distance(begin(all), end(all)) - 1);  // one is the iterator's
}

double limit_of(decltype(RLIMIT_NOFILE) resource) {
  rlimit limit{};
  if (::getrlimit(resource, &limit) != 0 || limit.rlim_cur == RLIM_INFINITY) return 0x1p64;
  return static_cast<double>(limit.rlim_cur);
}

}  // namespace

void write_process_metrics(std::string& out) {
  const auto numbers = process_numbers();
  const auto number = [&](std::size_t i) { return i < numbers.size() ? numbers[i] : 0; };
  const auto ticks = static_cast<double>(::sysconf(_SC_CLK_TCK));
  const auto page = static_cast<double>(::sysconf(_SC_PAGESIZE));
  const double open = open_descriptors(), most = limit_of(RLIMIT_NOFILE);
  static const double booted = boot_time();
  write_metric(out, "process_cpu_seconds_total", "counter", "Time on processors, in user and in system mode.",
               (number(14) + number(15)) / ticks);
  write_metric(out, "process_start_time_seconds", "gauge", "When the process started, in seconds since 1970.",
               booted + number(22) / ticks);
  write_metric(out, "process_resident_memory_bytes", "gauge", "Resident memory.", number(24) * page);
  write_metric(out, "process_virtual_memory_bytes", "gauge", "Virtual memory.", number(23));
  write_metric(out, "process_virtual_memory_max_bytes", "gauge", "Limit on virtual memory, in bytes.",
               limit_of(RLIMIT_AS));
  write_metric(out, "process_open_fds", "gauge", "Open file descriptors.", open);
  write_metric(out, "process_max_fds", "gauge", "Limit on open file descriptors.", most);
  write_metric(out, "os_fd_used", "gauge", "Open file descriptors, by etcd's name.", open);
  write_metric(out, "os_fd_limit", "gauge", "Limit on open file descriptors, by etcd's name.", most);
}

}  // namespace quorate::admin
