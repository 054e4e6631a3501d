// The curve alt_bn128 (EIP-196, EIP-197), on which contracts check zero-knowledge proofs. Debian has no
// library for it. Input and output are those of the precompiles; nothing: a point is not in its group.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "models/stepwise.h"

namespace quorate::models::ethereum::bn254 {

inline constexpr std::size_t pair_bytes = 192;

[[nodiscard]] std::optional<std::string> add(std::string_view input);
[[nodiscard]] std::optional<std::string> multiply(std::string_view input);
// Whether the product of the pairings is one.
Stepwise<std::optional<std::string>> check_pairing(std::string_view input, Pace& pace);

}  // namespace quorate::models::ethereum::bn254
