// What `quorate place` prints: how long a write would take under each leader and each quorum.
#pragma once

#include <span>
#include <string>

#include "core/regions.h"
#include "replica/far/chart.h"

namespace quorate::server {

[[nodiscard]] std::string place_text(const replica::Chart& chart);
[[nodiscard]] std::string place_json(const replica::Chart& chart);

// Of a cluster that does not run yet. Clients write at each member alike.
[[nodiscard]] replica::Chart chart_of(std::span<const Region> regions);

}  // namespace quorate::server
