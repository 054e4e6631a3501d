// A receipt shows, without any server, that a command is in a log: c2sp.org/tlog-proof. Its extra data are
// the opening of the entry, and the sets of signers so far.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "proof/signers.h"

namespace quorate::proof {

inline constexpr std::size_t salt_bytes = 16;
inline constexpr std::size_t longest_outcome = 255;

// An entry is SHA-256(salt, length of the outcome in one byte, outcome, command).
[[nodiscard]] Hash entry_of(std::string_view salt, std::string_view outcome, std::string_view command);

struct Receipt {
  std::string salt;
  std::string outcome;  // what came of the command, in its model's terms
  std::string command;
  std::string keys;  // the text of Keys
  std::uint64_t index = 0;
  Path path;
  std::string checkpoint;  // a note
  friend bool operator==(const Receipt&, const Receipt&) = default;
};

inline constexpr std::string_view receipt_heading = "c2sp.org/tlog-proof@v1\n";
[[nodiscard]] std::string to_text(const Receipt& receipt);
[[nodiscard]] Parsed<Receipt> parse_receipt(std::string_view text);

[[nodiscard]] Parsed<Certificate> check_receipt(const Receipt& receipt, const Keys& trusted);

}  // namespace quorate::proof
