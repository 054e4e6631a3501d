// Checks the lemmas of PBFT's proof on the messages of a simulated run (core/auditor.h).
#pragma once

#include <memory>

#include "core/auditor.h"
#include "core/byzantine_log.h"

namespace quorate::pbft {

std::unique_ptr<byzantine_log::Auditor> make_auditor(const byzantine_log::Settings& settings,
                                                     std::size_t traitors);

}  // namespace quorate::pbft
