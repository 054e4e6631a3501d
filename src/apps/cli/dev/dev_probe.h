// What a node of a local cluster says of it, asked as its clients would.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>

#include "cli/dev/dev_plan.h"
#include "tls/context.h"

namespace quorate::cli {

struct Sighting {
  std::uint64_t leader = 0;  // 0: it knows none, or is not asked for others than itself
  std::uint64_t term = 0;
  std::uint64_t revision = 0;  // or zxid
  std::uint64_t applied = 0;
  bool chain = false;  // it has no leader. `revision` is its last final block, and `applied` its last of all
};

class DevProbe {
 public:
  DevProbe() = default;
  DevProbe(const DevProbe&) = delete;
  DevProbe& operator=(const DevProbe&) = delete;
  virtual ~DevProbe() = default;
  [[nodiscard]] virtual std::optional<Sighting> ask() = 0;  // nothing: it does not answer
};

[[nodiscard]] std::unique_ptr<DevProbe> make_probe(const DevPlan& plan, const DevNode& node,
                                                   const std::shared_ptr<tls::Context>& tls);

}  // namespace quorate::cli
