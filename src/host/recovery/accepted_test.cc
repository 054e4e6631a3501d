#include "recovery/accepted.h"

#include <gtest/gtest.h>

namespace quorate::recovery {
namespace {

// A record's key is its slot, and may go on with a space and the round of its ballot.
class SlotRecords final : public WitnessOf<std::variant<PutRecord>> {
 public:
  SlotRecords() : WitnessOf(witness::Nature()) {}
  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto& [key, value] = std::get<PutRecord>(write);
      into.emplace_back(witness::Promised{});
      into.emplace_back(
          witness::Accepted{.slot = Index(std::stoull(key)),
                            .ballot = {key.contains(' ') ? std::stoull(key.substr(key.find(' '))) : 0, {}},
                            .kind = value.view() == "members" ? EntryKind::membership : EntryKind::payload,
                            .payload = value});
    }
  }
};

TEST(AcceptedValues, FollowTheLogInTheOrderOfTheirSlots) {
  const std::map<RecordKey, Bytes> records{{"7", Bytes::copy("logged")},
                                           {"8", Bytes::copy("next")},
                                           {"9", Bytes::copy("members")},
                                           {"12", Bytes::copy("after a gap")}};
  const auto found = accepted_after(Index(7), {&records, 1}, SlotRecords());
  ASSERT_EQ(found.entries.size(), 3U);
  EXPECT_EQ(found.entries[0].payload.view(), "next");
  EXPECT_EQ(found.entries[1].kind, EntryKind::noop);
  EXPECT_EQ(found.entries[2].payload.view(), "after a gap");
  EXPECT_EQ(found.entries[2].index, Index(10));
  EXPECT_EQ(found.missing, 2U);
}

TEST(AcceptedValues, OfSeveralMembersAreThoseOfTheHighestBallot) {
  std::vector<std::map<RecordKey, Bytes>> members(2);
  members[0] = {{"1 5", Bytes::copy("later")}, {"3 1", Bytes::copy("earlier")}};
  members[1] = {{"1 4", Bytes::copy("earlier")}, {"2 4", Bytes::copy("only")}, {"3 4", Bytes::copy("later")}};
  const auto found = accepted_after(Index(), members, SlotRecords());
  ASSERT_EQ(found.entries.size(), 3U);
  EXPECT_EQ(found.entries[0].payload.view(), "later");
  EXPECT_EQ(found.entries[1].payload.view(), "only");
  EXPECT_EQ(found.entries[2].payload.view(), "later");
  EXPECT_EQ(found.missing, 0U);
}

}  // namespace
}  // namespace quorate::recovery
