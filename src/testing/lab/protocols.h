// All protocols, those that carry keyspaces and those that stand by themselves, as a reader sees them.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "core/descriptor.h"
#include "core/standalone.h"

namespace quorate::lab {

struct Entry {
  std::string_view name;
  std::string_view title;
  std::string_view family;
  std::string_view faults;  // "nodes that lie"
  std::string_view paper;
  std::string_view use_when;
  std::size_t (*nodes_for)(std::size_t f) = nullptr;
  const Descriptor* log = nullptr;  // of one that carries keyspaces; else:
  const Standalone* alone = nullptr;
};

[[nodiscard]] std::vector<Entry> protocols();

[[nodiscard]] bool in_server(const Entry& protocol);

// "2f+1": how many nodes it takes for f faulty ones.
[[nodiscard]] std::string nodes_formula(const Entry& protocol);

}  // namespace quorate::lab
