// Rows side by side, to read and for programs.
#pragma once

#include <string>
#include <vector>

#include "lab/compare/row.h"

namespace quorate::lab {

[[nodiscard]] std::string text_of(const std::vector<Row>& rows);
[[nodiscard]] std::string json_of(const std::vector<Row>& rows);

}  // namespace quorate::lab
