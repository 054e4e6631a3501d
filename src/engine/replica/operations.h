// How client operations end.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <string>

#include "core/bytes.h"
#include "core/ids.h"
#include "replica/generation.h"

namespace quorate::replica {

enum class Failure : std::uint8_t {
  no_leader,       // nobody to ask within the deadline; nothing happened
  overloaded,      // a bound was reached; nothing happened
  change_pending,  // another membership change or transfer is under way
  not_ready,       // a learner that is to vote lacks too much of the log
  invalid,         // can never succeed as asked
  timed_out,       // the outcome is unknown: it may have happened or may still happen
  stopping,        // the replica is closed; the outcome is unknown
  unhealthy,       // too few of those who are to vote answer: the change would end the cluster
  unseconded,      // members may lie, and too few of them were asked for this change; the vote stands
};
const char* to_string(Failure failure);

template <class T>
using Outcome = std::expected<T, Failure>;
using Done = std::move_only_function<void(Outcome<Bytes>)>;                 // a command's result
using GenerationDone = std::move_only_function<void(Outcome<Generation>)>;  // the one that runs now
using ReadDone = std::move_only_function<void(Outcome<Index>)>;  // the applied index at which to read

// Of the verifiable log: a checkpoint with a quorum's signatures, or a receipt. Else why there is none.
using Attested = std::expected<std::string, std::string>;
using CertifyDone = std::move_only_function<void(Attested checkpoint)>;
// `result` is Failure::invalid where the command was not proposed, for the reason that `receipt` gives.
using ProveDone = std::move_only_function<void(Outcome<Bytes> result, Attested receipt)>;

}  // namespace quorate::replica
