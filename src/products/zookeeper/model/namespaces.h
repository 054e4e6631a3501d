// What this server has seen of each namespace, the first part of a path. It is for metrics only: no part of
// the state or of an answer depends on it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace quorate::models::znode {

// Clients choose the names, so their number and length are bounded. All others share a name that no node can
// have.
inline constexpr std::size_t most_namespaces = 256;
inline constexpr std::size_t longest_namespace = 128;  // bytes
inline constexpr std::string_view other_namespaces = "..";

template <class Value>
using ByNamespace = std::map<std::string, Value, std::less<>>;

// `path` is that of a node below the root. Only the first use of a namespace allocates.
template <class Value>
Value& in_namespace(ByNamespace<Value>& all, std::string_view path) {
  std::string_view name = path.substr(1, path.find('/', 1) - 1);
  if (const auto known = all.find(name); known != all.end()) return known->second;
  const std::size_t named = all.size() - all.count(other_namespaces);
  if (named >= most_namespaces || name.size() > longest_namespace) name = other_namespaces;
  return all[std::string(name)];
}

// The length of a name or path in Java, which is what ZooKeeper counts.
[[nodiscard]] inline std::uint64_t characters(std::string_view text) {
  const auto begins_one = [](char byte) { return (static_cast<unsigned char>(byte) & 0xc0U) != 0x80U; };
  return static_cast<std::uint64_t>(std::ranges::count_if(text, begins_one));
}

struct Tally {  // of the sizes of reads or writes
  std::uint64_t count = 0;
  std::uint64_t sum = 0;
  std::uint64_t least = 0;
  std::uint64_t most = 0;

  void note(std::uint64_t size) { add({1, size, size, size}); }
  void add(const Tally& more) {
    if (more.count == 0) return;
    least = count == 0 ? more.least : std::min(least, more.least);
    most = std::max(most, more.most);
    sum += more.sum;
    count += more.count;
  }
};

struct Use {
  Tally reads;
  Tally writes;
  std::uint64_t over_quota = 0;  // requests that were refused for that
};

struct QuotaSums {  // of all quotas in a namespace; as in ZooKeeper, a limit that is not set adds -1
  std::int64_t count_limit = 0;
  std::int64_t bytes_limit = 0;
  std::int64_t count = 0;
  std::int64_t bytes = 0;
};

struct Namespaces {
  ByNamespace<Use> used;
  // Every server refuses the same requests. In ZooKeeper only the leader does, so dashboards add up all
  // servers.
  bool counts_refusals = false;

  void read(std::string_view path, std::uint64_t bytes) {
    constexpr std::uint64_t stat_bytes = 68;
    if (path.size() > 1) in_namespace(used, path).reads.note(characters(path) + bytes + stat_bytes);
  }
  void written(std::string_view path, const Tally& writes) {
    if (path.size() > 1 && writes.count != 0) in_namespace(used, path).writes.add(writes);
  }
  void refused(std::string_view path) {
    if (counts_refusals && path.size() > 1) ++in_namespace(used, path).over_quota;
  }
};

}  // namespace quorate::models::znode
