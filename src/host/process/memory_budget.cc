#include "process/memory_budget.h"

#include <algorithm>
#include <fstream>

#include "process/control_groups.h"

namespace quorate::server {
namespace {

constexpr std::uint64_t no_limit = std::uint64_t{1} << 60U;  // version 1 says "none" with a number beyond

std::uint64_t read_limit(const std::string& file) {
  std::uint64_t limit = 0;
  std::ifstream in(file);
  return in >> limit && limit < no_limit ? limit : 0;  // "max" is no number
}

}  // namespace

MemoryBudget budget_for(std::uint64_t memory, std::size_t keyspaces) {
  MemoryBudget budget;
  if (memory == 0) return budget;
  const std::uint64_t each = memory / std::max<std::size_t>(keyspaces, 1);
  const auto bound = [each](std::uint64_t& share, std::uint64_t part, std::uint64_t least) {
    share = std::clamp<std::uint64_t>(each / part, least, share);
  };
  bound(budget.cache, 8, 1U << 20U);
  bound(budget.kept_log, 16, 256U << 10U);
  bound(budget.unflushed, 32, 256U << 10U);
  bound(budget.requests, 8, 4U << 20U);
  bound(budget.answers, 8, 4U << 20U);
  return budget;
}

std::uint64_t group_limit(const std::string& membership, const std::string& mounts) {
  return tightest_limit(membership, mounts, "memory", [](const std::string& group, bool unified) {
    return read_limit(group + (unified ? "/memory.max" : "/memory.limit_in_bytes"));
  });
}

std::uint64_t group_limit() { return group_limit(own_groups()); }

}  // namespace quorate::server
