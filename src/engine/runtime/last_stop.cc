#include "runtime/last_stop.h"

#include <fstream>

#include <fmt/format.h>

namespace quorate::runtime {
namespace {

constexpr const char* last_stop_file = "/last-stop";

std::string last_stop_heading(ClusterId cluster, std::uint64_t incarnation) {
  return fmt::format("quorate-last-stop 1 cluster {:x} incarnation {}", cluster.value, incarnation);
}

}  // namespace

void save_last_stop(const std::string& directory, const LastStop& stop) {
  std::ofstream file(directory + last_stop_file, std::ios::trunc);
  file << last_stop_heading(stop.cluster, stop.incarnation) << '\n';
  for (const auto& [keyspace, index] : stop.applied)
    file << fmt::format("applied {} {}\n", keyspace.value, index.value);
  file << "end\n";
}

std::map<KeyspaceId, Index> applied_at_last_stop(const std::string& directory, ClusterId cluster,
                                                 std::uint64_t incarnation) {
  std::ifstream file(directory + last_stop_file);
  std::string word;
  if (!std::getline(file, word) || word != last_stop_heading(cluster, incarnation)) return {};
  std::map<KeyspaceId, Index> applied;
  std::uint64_t keyspace = 0;
  std::uint64_t index = 0;
  while (file >> word && word == "applied" && file >> keyspace >> index)
    applied.emplace(KeyspaceId(keyspace), Index(index));
  if (word != "end") return {};
  return applied;
}

}  // namespace quorate::runtime
