// Who signs a log's checkpoints. The set changes with the members, and each set endorses the next one, so
// that a verifier who trusts the first can follow.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <boost/describe.hpp>

#include "proof/note.h"

namespace quorate::proof {

struct Signers {
  std::string origin;
  std::uint64_t number = 0;  // from 1
  std::uint64_t from = 0;    // it signs trees from this size up to the next set's
  std::uint64_t quorum = 0;
  std::uint64_t voters = 0;                   // some of them may not have told a key
  std::map<std::uint64_t, std::string> keys;  // by member
  friend bool operator==(const Signers&, const Signers&) = default;

  // Who endorse the next set: enough to meet every quorum. Fewer than a quorum may be left by then.
  [[nodiscard]] std::uint64_t endorsers() const { return voters - quorum + 1; }
  [[nodiscard]] std::string name_of(std::uint64_t member) const;  // of its key
  // The note with these signatures, by member.
  [[nodiscard]] Note note(std::string text, const std::map<std::uint64_t, std::string>& signatures) const;
  // The members who have signed. Unknown keys are passed over; a false signature of a known one is an error.
  [[nodiscard]] Parsed<std::vector<std::uint64_t>> who_signed(const Note& note) const;
};
BOOST_DESCRIBE_STRUCT(Signers, (), (origin, number, from, quorum, voters, keys))

inline constexpr std::string_view signers_heading = "quorate signers v1\n";
[[nodiscard]] std::string to_text(const Signers& signers);

// Sets in their order, each with the signatures of the one before: what /log/keys serves.
struct Endorsed {
  Signers set;
  std::vector<Signature> signatures;
  friend bool operator==(const Endorsed&, const Endorsed&) = default;
};
using Keys = std::vector<Endorsed>;  // never empty

[[nodiscard]] std::string to_text(const Keys& keys);
[[nodiscard]] Parsed<Keys> parse_keys(std::string_view text);  // checks no signature

// `trusted`, and the later sets of `offered` if each is endorsed.
[[nodiscard]] Parsed<Keys> follow(Keys trusted, const Keys& offered);

struct Certificate {  // a checkpoint that a quorum has signed
  Checkpoint checkpoint;
  Signers set;
  std::vector<std::uint64_t> signers;
};
[[nodiscard]] Parsed<Certificate> check_checkpoint(std::string_view note, const Keys& trusted);

}  // namespace quorate::proof
