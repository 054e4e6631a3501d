// What each command does to the atlas, and when it is refused.
#pragma once

#include <expected>
#include <string>

#include "cluster/atlas.h"
#include "cluster/commands.h"
#include "cluster/names.h"

namespace quorate::cluster {

inline constexpr std::uint32_t most_replicas = 9;
inline constexpr std::size_t most_settings_bytes = 16U << 10U;

// The next version, or why there is none. Where nothing changes, the atlas does not follow the delta.
[[nodiscard]] std::expected<Delta, std::string> effect_of(const Change& change, const Atlas& atlas);

}  // namespace quorate::cluster
