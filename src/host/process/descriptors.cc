#include "process/descriptors.h"

#include <algorithm>
#include <filesystem>
#include <system_error>

#include <sys/resource.h>

namespace quorate::server {

std::uint64_t open_descriptors() {
  std::error_code error;
  std::uint64_t count = 0;
  std::filesystem::directory_iterator found("/proc/self/fd", error);
  for (const std::filesystem::directory_iterator end; !error && found != end; found.increment(error)) ++count;
  return count == 0 ? 0 : count - 1;  // without the one that was open to count them
}

std::uint64_t descriptor_limit() {
  rlimit limit{};
  return ::getrlimit(RLIMIT_NOFILE, &limit) == 0 ? limit.rlim_cur : 0;
}

std::uint64_t raise_descriptor_limit() {
  rlimit limit{};
  if (::getrlimit(RLIMIT_NOFILE, &limit) == 0 && limit.rlim_cur < limit.rlim_max) {
    limit.rlim_cur = limit.rlim_max;
    ::setrlimit(RLIMIT_NOFILE, &limit);
  }
  return descriptor_limit();
}

DescriptorShares share_descriptors(std::uint64_t limit, std::size_t keyspaces) {
  const std::uint64_t kept = limit / 4;
  constexpr std::uint64_t fewest = 20, most = 512;  // RocksDB takes no fewer; more does not make it faster
  const std::uint64_t each = kept / 2 / std::max<std::uint64_t>(keyspaces, 1);
  return {.clients = limit - kept, .state = static_cast<int>(std::clamp(each, fewest, most))};
}

}  // namespace quorate::server
