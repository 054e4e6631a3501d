// Frames on narrow links are compressed. Only a member that sends soundings is sent one.
#pragma once

#include <optional>

#include "core/bytes.h"

namespace quorate::replica {

// A Packed frame, or the frame as it is where that would save little.
[[nodiscard]] Bytes packed(Bytes frame);
// The frame that a Packed one holds, and any other as it is. None: it is damaged.
[[nodiscard]] std::optional<Bytes> unpacked(const Bytes& frame);

}  // namespace quorate::replica
