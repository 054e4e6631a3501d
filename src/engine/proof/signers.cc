#include "proof/signers.h"

#include <algorithm>
#include <charconv>

#include <fmt/format.h>

#include "crypto/key.h"

namespace quorate::proof {
namespace {

// It reads loosely. The text counts only if the set is written just so.
Parsed<Signers> parse_signers(std::string_view text) {
  if (!text.starts_with(signers_heading))
    return std::unexpected(fmt::format("it does not begin with \"{}\"", excerpt(signers_heading)));
  std::string_view rest = text.substr(signers_heading.size());
  Signers set;
  set.origin = take_line(rest).value_or("");
  set.number = from_decimal(take_field(rest, "set").value_or("")).value_or(0);
  set.from = from_decimal(take_field(rest, "from").value_or("")).value_or(0);
  set.quorum = from_decimal(take_field(rest, "quorum").value_or("")).value_or(0);
  set.voters = from_decimal(take_field(rest, "voters").value_or("")).value_or(0);
  while (const auto line = take_field(rest, "key")) {
    const auto name = line->substr(0, line->find('+'));
    const auto hex = name.substr(name.rfind('/') + 1);
    std::uint64_t member = 0;
    std::from_chars(hex.begin(), hex.end(), member, 16);
    constexpr std::size_t key_digits = 44;
    const auto key = from_base64(line->substr(line->size() - std::min(line->size(), key_digits)));
    if (key && key->size() == 1 + crypto::Key::size) set.keys[member] = key->substr(1);
  }
  if (to_text(set) != text || set.origin.empty() || set.origin != excerpt(set.origin))
    return std::unexpected("a line of a set of signers is changed, or missing");
  if (set.number == 0 || set.quorum > set.keys.size() || set.keys.size() > set.voters ||
      2 * set.quorum <= set.voters)
    return std::unexpected(fmt::format("the numbers of set {} make no quorum", set.number));
  return set;
}

std::string other_origin(std::string_view found, std::string_view trusted) {
  return fmt::format(
      "it is of the log {}, and the keys are of {}. That is another keyspace, or the cluster was restored or "
      "forced and began a new log",
      excerpt(found), trusted);
}

}  // namespace

std::string Signers::name_of(std::uint64_t member) const { return fmt::format("{}/{:x}", origin, member); }

Note Signers::note(std::string text, const std::map<std::uint64_t, std::string>& signatures) const {
  Note made{std::move(text), {}};
  for (const auto& [member, bytes] : signatures)
    made.signatures.push_back({name_of(member), key_id(name_of(member), keys.at(member)), bytes});
  return made;
}

Parsed<std::vector<std::uint64_t>> Signers::who_signed(const Note& note) const {
  std::vector<std::uint64_t> members;
  for (const auto& [member, key] : keys) {
    const std::string name = name_of(member);
    const std::string id = key_id(name, key);
    const auto its = std::ranges::find_if(
        note.signatures, [&](const Signature& each) { return each.name == name && each.key_id == id; });
    if (its == note.signatures.end()) continue;
    if (!is_signed(note.text, key, its->bytes))
      return std::unexpected(fmt::format("the signature of member {:x} is false", member));
    members.push_back(member);
  }
  return members;
}

std::string to_text(const Signers& signers) {
  std::string text =
      fmt::format("{}{}\nset {}\nfrom {}\nquorum {}\nvoters {}\n", signers_heading, signers.origin,
                  signers.number, signers.from, signers.quorum, signers.voters);
  for (const auto& [member, key] : signers.keys)
    text += "key " + verifier_key(signers.name_of(member), key) + "\n";
  return text;
}

std::string to_text(const Keys& keys) {
  std::string text;
  for (const auto& [set, signatures] : keys)
    text.append(text.empty() ? "" : divider).append(to_text(Note{to_text(set), signatures}));
  return text;
}

Parsed<Keys> parse_keys(std::string_view text) {
  Keys keys;
  do {
    auto note = parse_note(take_part(text));
    if (!note) return std::unexpected(note.error());
    auto set = parse_signers(note->text);
    if (!set) return std::unexpected(set.error());
    if (!keys.empty()) {
      const Signers& last = keys.back().set;
      if (set->origin != last.origin || set->number != last.number + 1 || set->from < last.from)
        return std::unexpected(fmt::format("set {} does not follow set {}", set->number, last.number));
    }
    keys.push_back({*std::move(set), std::move(note->signatures)});
  } while (!text.empty());
  return keys;
}

Parsed<Keys> follow(Keys trusted, const Keys& offered) {
  const std::uint64_t first = trusted.front().set.number;
  for (const auto& [set, signatures] : offered) {
    const Signers& last = trusted.back().set;
    if (set.origin != last.origin) return std::unexpected(other_origin(set.origin, last.origin));
    if (set.number < first) continue;
    if (set.number <= last.number) {
      if (set == trusted[set.number - first].set) continue;
      return std::unexpected(
          fmt::format("its set {} of signers is another than the trusted one", set.number));
    }
    if (set.number != last.number + 1 || set.from < last.from)
      return std::unexpected(fmt::format("its set {} does not follow set {}", set.number, last.number));
    const auto endorsers = last.who_signed({to_text(set), signatures});
    if (!endorsers) return std::unexpected(fmt::format("set {}: {}", set.number, endorsers.error()));
    if (endorsers->size() < last.endorsers()) {
      return std::unexpected(
          fmt::format("set {} of signers is endorsed by {} of set {}, and needs {}. If most members were "
                      "replaced at once, "
                      "get the keys anew from somebody you trust",
                      set.number, endorsers->size(), last.number, last.endorsers()));
    }
    trusted.push_back({set, signatures});
  }
  return trusted;
}

// A tree of the very size at which the signers changed may be signed by either set.
Parsed<Certificate> check_checkpoint(std::string_view note, const Keys& trusted) {
  const auto opened = parse_note(note);
  if (!opened) return std::unexpected(opened.error());
  const auto checkpoint = parse_checkpoint(opened->text);
  if (!checkpoint) return std::unexpected(checkpoint.error());
  if (const auto& origin = trusted.front().set.origin; checkpoint->origin != origin)
    return std::unexpected(other_origin(checkpoint->origin, origin));
  const std::uint64_t size = checkpoint->head.size;
  std::string lack = fmt::format("no trusted set signs a tree of size {}", size);
  for (std::size_t i = 0; i < trusted.size(); ++i) {
    const Signers& set = trusted[i].set;
    const bool retired = i + 1 < trusted.size() && trusted[i + 1].set.from < size;
    if (size < set.from || retired) continue;
    auto signers = set.who_signed(*opened);
    if (!signers) return std::unexpected(signers.error());
    if (signers->size() >= set.quorum) return Certificate{*checkpoint, set, *std::move(signers)};
    lack = fmt::format("it is signed by {} of set {}, and a quorum is {}", signers->size(), set.number,
                       set.quorum);
  }
  return std::unexpected(std::move(lack));
}

}  // namespace quorate::proof
