#include "etcd/takeover/accepted.h"

#include <gtest/gtest.h>

namespace quorate::server::takeover {
namespace {

// A record's key is its slot.
class SlotRecords final : public WitnessOf<std::variant<PutRecord>> {
 public:
  SlotRecords() : WitnessOf(witness::Nature()) {}
  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto& [key, value] = std::get<PutRecord>(write);
      into.emplace_back(witness::Promised{});
      into.emplace_back(
          witness::Accepted{.slot = Index(std::stoull(key)),
                            .ballot = {},
                            .kind = value.view() == "members" ? EntryKind::membership : EntryKind::payload,
                            .payload = value});
    }
  }
};

TEST(AcceptedValues, FollowTheLogInTheOrderOfTheirSlots) {
  const auto found = accepted_after(Index(7),
                                    {{"7", Bytes::copy("logged")},
                                     {"8", Bytes::copy("next")},
                                     {"9", Bytes::copy("members")},
                                     {"12", Bytes::copy("after a gap")}},
                                    SlotRecords());
  ASSERT_EQ(found.entries.size(), 3U);
  EXPECT_EQ(found.entries[0].payload.view(), "next");
  EXPECT_EQ(found.entries[1].kind, EntryKind::noop);
  EXPECT_EQ(found.entries[2].payload.view(), "after a gap");
  EXPECT_EQ(found.entries[2].index, Index(10));
  EXPECT_EQ(found.missing, 2U);
}

}  // namespace
}  // namespace quorate::server::takeover
