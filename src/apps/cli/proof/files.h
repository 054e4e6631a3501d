// What the verbs of the verifiable log read and tell. Each throws Failure.
#pragma once

#include <string>

#include "proof/signers.h"

namespace quorate::cli {

[[nodiscard]] std::string read_proof_file(const std::string& path);
[[nodiscard]] proof::Keys read_trusted_keys(const std::string& path);
// "size 12, signed by 2 of the 3 voters of set 1 (1, 3); a quorum is 2"
[[nodiscard]] std::string in_words(const proof::Certificate& certificate);

}  // namespace quorate::cli
