#include "proof/note.h"

#include <algorithm>

#include <fmt/format.h>

#include "crypto/key.h"

namespace quorate::proof {
namespace {

constexpr std::string_view em_dash = "\xe2\x80\x94";
constexpr std::string_view ed25519 = "\x01";
constexpr std::size_t key_id_bytes = 4;

std::optional<Signature> take_signature(std::string_view& text) {
  const auto line = take_field(text, em_dash).value_or("");
  const auto blank = line.find(' ');
  if (blank == 0 || blank == std::string_view::npos) return std::nullopt;
  const auto bytes = from_base64(line.substr(blank + 1));
  if (!bytes || bytes->size() <= key_id_bytes) return std::nullopt;
  return Signature{std::string(line.substr(0, blank)), bytes->substr(0, key_id_bytes),
                   bytes->substr(key_id_bytes)};
}

}  // namespace

std::string to_text(const Note& note) {
  std::string text = note.text + (note.signatures.empty() ? "" : "\n");
  for (const auto& [name, id, bytes] : note.signatures)
    text += fmt::format("{} {} {}\n", em_dash, name, to_base64(id + bytes));
  return text;
}

Parsed<Note> parse_note(std::string_view text) {
  const auto control = [](unsigned char c) { return c < ' ' && c != '\n'; };
  if (std::ranges::any_of(text, control)) return std::unexpected("it is no text in UTF-8");
  if (!text.ends_with('\n') || text.ends_with("\n\n")) return std::unexpected("it is empty, or cut off");
  const auto blank = text.rfind("\n\n");
  if (blank == std::string_view::npos) return Note{std::string(text), {}};
  Note note{std::string(text.substr(0, blank + 1)), {}};
  for (text.remove_prefix(blank + 2); !text.empty();) {
    auto signature = take_signature(text);
    if (!signature) return std::unexpected("a line behind the last empty one is no signature");
    if (note.signatures.size() == most_signatures)
      return std::unexpected(fmt::format("it has more than {} signatures", most_signatures));
    note.signatures.push_back(*std::move(signature));
  }
  return note;
}

std::string key_id(std::string_view name, std::string_view key) {
  return {crypto::digest_of({name, "\n", ed25519, key}).data(), key_id_bytes};
}

std::string verifier_key(std::string_view name, std::string_view key) {
  return fmt::format("{}+{}+{}", name, in_hex(key_id(name, key)),
                     to_base64(std::string(ed25519).append(key)));
}

bool is_signed(std::string_view text, std::string_view key, std::string_view signature) {
  const auto parsed = crypto::Key::from_public(key);
  return parsed && parsed->verify(text, signature);
}

std::string to_text(const Checkpoint& checkpoint) {
  return fmt::format("{}\n{}\n{}\n", checkpoint.origin, checkpoint.head.size,
                     to_base64(view(checkpoint.head.root)));
}

Parsed<Checkpoint> parse_checkpoint(std::string_view text) {
  const auto origin = take_line(text).value_or("");
  const auto size = from_decimal(take_line(text).value_or(""));
  const auto root = to_hash(from_base64(take_line(text).value_or("")).value_or(""));
  if (origin.empty() || !size || !root || !text.empty())
    return std::unexpected("it is no checkpoint, which has three lines: origin, size and root");
  return Checkpoint{std::string(origin), {*size, *root}};
}

}  // namespace quorate::proof
