#pragma once

#include <string>

#include "core/bytes.h"

namespace quorate::ledger {

// A frame between the nodes of a ledger, as a recording tells it: "NewBlock height=7 transactions=2".
[[nodiscard]] std::string explain(const Bytes& frame);

}  // namespace quorate::ledger
