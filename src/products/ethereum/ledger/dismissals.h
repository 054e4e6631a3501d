// The way out when so many validators are gone that nothing becomes final. The operators agree on a block,
// and on who has no say from there on: config.quorate.dismissals of genesis.json.
#pragma once

#include <expected>
#include <string>

#include "chain/ledger.h"
#include "ethereum/ledger/abi.h"
#include "ethereum/model/genesis.h"

namespace quorate::ledger {

// Takes them out of the electorate behind a block. `reported` is the height that its report is on, if it has
// one: a state in front of the dismissal still has their stakes.
void strike_dismissed(const model::Terms& terms, chain::Ledger::Known& known, std::uint64_t reported);

// The hash of those who are dismissed at that block; empty: nobody is. The block has it in front of its
// beneficiary, so it counts only at nodes that execute it alike.
[[nodiscard]] std::string dismissals_mark(const model::Terms& terms, std::uint64_t height);
[[nodiscard]] bool has_dismissals_mark(const model::Terms& terms, const chain::Block& block);

// The row by which a node knows under which dismissals it has run. `before` is that row as it was while
// blocks up to `executed` became final. The error: the terms would change those.
[[nodiscard]] std::expected<std::string, std::string> dismissals_row(const model::Terms& terms,
                                                                     std::string_view before,
                                                                     std::uint64_t executed);

}  // namespace quorate::ledger
