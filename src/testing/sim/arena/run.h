// Runs of protocols that stand by themselves (core/standalone.h): each family has a play that asks its nodes
// and judges what comes of it.
#pragma once

#include <cstdint>
#include <functional>

#include "core/standalone.h"
#include "sim/arena/setup.h"
#include "sim/trace/trace.h"

namespace quorate::sim::arena {

// What may go wrong without breaking what the protocol takes for granted.
[[nodiscard]] FaultSet borne_by(const Standalone& protocol);

// The most faulty ones that so many nodes survive.
[[nodiscard]] std::uint32_t most_faulty(const Standalone& protocol, std::uint32_t nodes);

// Of a setup without nodes the seed draws how many, and as many may be faulty as they survive.
[[nodiscard]] Outcome run_seed(const Standalone& protocol, Setup setup, Trace* trace = nullptr);

// One function for each family; run_seed() chooses it.
[[nodiscard]] Outcome run_agreement(const Standalone& protocol, const Setup& setup, Trace* trace);
[[nodiscard]] Outcome run_atomic_commit(const Standalone& protocol, const Setup& setup, Trace* trace);
[[nodiscard]] Outcome run_dissemination(const Standalone& protocol, const Setup& setup, Trace* trace);
[[nodiscard]] Outcome run_chain(const Standalone& protocol, const Setup& setup, Trace* trace);
[[nodiscard]] Outcome run_byzantine_log(const Standalone& protocol, const Setup& setup, Trace* trace);
[[nodiscard]] Outcome run_membership(const Standalone& protocol, const Setup& setup, Trace* trace);

}  // namespace quorate::sim::arena
