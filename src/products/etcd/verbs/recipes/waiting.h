#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "client/client.h"

namespace quorate::cli {

enum class Awaited : std::uint8_t { put, deletion };

// Waits until something of the kind happened behind `revision`, to the key or, with `range_end`, to one of
// the range. Whoever is told true looks again: the stream may have broken, too. False: `stop` became true
// before.
[[nodiscard]] bool wait_for(client::Client& client, const std::string& key, const std::string& range_end,
                            Awaited awaited, std::int64_t revision, const std::function<bool()>& stop);

}  // namespace quorate::cli
