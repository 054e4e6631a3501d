// Values as Go programs write them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "core/time.h"

namespace quorate::api::consul {

[[nodiscard]] std::optional<Duration> duration_in(std::string_view text);  // "1h30m", "-1.5s", "0"
[[nodiscard]] std::string duration_text(Duration duration);
[[nodiscard]] std::optional<Duration> time_in(std::string_view text);  // RFC 3339; since 1970, or 0 if before
[[nodiscard]] std::string time_text(Duration since_1970);
[[nodiscard]] Duration wall_time();  // since 1970

[[nodiscard]] std::optional<std::uint64_t> number_in(std::string_view text);
[[nodiscard]] std::optional<bool> flag_in(std::string_view text);

[[nodiscard]] std::string to_base64(std::string_view bytes);
[[nodiscard]] std::optional<std::string> from_base64(std::string_view text);

[[nodiscard]] bool is_uuid(std::string_view text);
[[nodiscard]] std::string uuid_of(std::uint64_t high, std::uint64_t low);
[[nodiscard]] std::string random_uuid();  // fit to be a secret

// 4 or 6; 0 if the text is no IP address.
[[nodiscard]] int ip_version(const std::string& text);
// Only letters, digits, '-' and '_', and at least one.
[[nodiscard]] bool is_plain_name(std::string_view text);

}  // namespace quorate::api::consul
