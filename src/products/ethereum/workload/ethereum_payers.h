// Clients that share a few accounts, and so send rival payments with one nonce to different nodes. Plain
// bookkeeping of the log judges every result, and every balance that a node shows.
#pragma once

#include <functional>
#include <memory>

#include "core/rng.h"
#include "ethereum/model/genesis.h"
#include "sim/workloads/companion.h"

namespace quorate::sim {

struct Stage;

[[nodiscard]] models::ethereum::Genesis payers_genesis();  // without a base fee, so nothing is burnt
[[nodiscard]] std::unique_ptr<Companion> make_payers(Stage& stage, Rng rng, std::function<Node*(Rng&)> pick);

}  // namespace quorate::sim
