// Signed notes (c2sp.org/signed-note) with Ed25519, and the checkpoints that they carry
// (c2sp.org/tlog-checkpoint).
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "proof/merkle.h"
#include "proof/text.h"

namespace quorate::proof {

struct Signature {
  std::string name;    // of the key
  std::string key_id;  // four bytes
  std::string bytes;
  friend bool operator==(const Signature&, const Signature&) = default;
};

struct Note {
  std::string text;  // with its last line's end
  std::vector<Signature> signatures;
  friend bool operator==(const Note&, const Note&) = default;
};
inline constexpr std::size_t most_signatures = 256;

// A note without signatures is its text alone.
[[nodiscard]] std::string to_text(const Note& note);
[[nodiscard]] Parsed<Note> parse_note(std::string_view text);

// `key`: a public one.
[[nodiscard]] std::string key_id(std::string_view name, std::string_view key);
[[nodiscard]] std::string verifier_key(std::string_view name, std::string_view key);  // NAME+ID+KEY
[[nodiscard]] bool is_signed(std::string_view text, std::string_view key, std::string_view signature);

struct Checkpoint {
  std::string origin;
  Head head;
  friend bool operator==(const Checkpoint&, const Checkpoint&) = default;
};

[[nodiscard]] std::string to_text(const Checkpoint& checkpoint);
[[nodiscard]] Parsed<Checkpoint> parse_checkpoint(std::string_view text);  // the text of a note

}  // namespace quorate::proof
