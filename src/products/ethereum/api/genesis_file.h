// genesis.json in go-ethereum's format. Each field is honoured or refused.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "ethereum/model/genesis.h"

namespace quorate::api::ethereum {

// The error is one line, and names the field.
[[nodiscard]] std::expected<models::ethereum::Genesis, std::string> parse_genesis(std::string_view text);

}  // namespace quorate::api::ethereum
