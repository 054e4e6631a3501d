#include "replog/slots/witness.h"

#include <gtest/gtest.h>

#include "agreement/paxos/paxos.h"
#include "agreement/paxos/witness.h"
#include "core/codec.h"
#include "replog/slots/messages.h"

namespace quorate::slots::witness_test {
namespace {

const Witness& log() {
  static const auto witness = witness_over(paxos::witness(), nullptr);
  return *witness;
}
Bytes in_slot(std::uint64_t slot, const paxos::Message& message) {
  return codec::encode(Message(InSlot{Index(slot), codec::encode(message)}));
}
witness::Pledges written(const char* key, const Bytes& value) {
  witness::Pledges pledges;
  const Write write = PutRecord{key, value};
  log().written({&write, 1}, pledges);
  return pledges;
}

TEST(SlotWitness, TellsMessagesApartWithoutDecodingThem) {
  const paxos::Message prepare = paxos::Prepare{};
  const paxos::Message accept = paxos::Accept{{}, Bytes::copy(std::string(500, 'x'))};
  EXPECT_EQ(log().kind(in_slot(1, prepare)), log().kind(in_slot(100'000, prepare)));
  EXPECT_NE(log().kind(in_slot(1, prepare)), log().kind(in_slot(1, accept)));
  EXPECT_NE(log().kind(in_slot(1, prepare)), log().kind(codec::encode(Message(CatchUp{Index(1)}))));
}

TEST(SlotWitness, ReadsWhatAnAcceptorKeepsOfASlot) {
  const paxos::Ballot ballot{3, NodeId(2)};
  const auto value = codec::encode(Value{NodeId(1), 1, 1, EntryKind::payload, Bytes::copy("put")});
  const auto accepted = written("slot/9/accepted", codec::encode(paxos::Proposal{ballot, value}));
  ASSERT_EQ(accepted.size(), 1U);
  const auto& proposal = std::get<witness::Accepted>(accepted[0]);
  EXPECT_EQ(proposal.slot, Index(9));
  EXPECT_EQ(proposal.ballot, (witness::Ballot{3, NodeId(2)}));
  EXPECT_EQ(proposal.kind, EntryKind::payload);
  EXPECT_EQ(proposal.payload, "put");

  const auto promised = written("slot/9/promised", codec::encode(ballot));
  ASSERT_EQ(promised.size(), 1U);
  EXPECT_EQ(std::get<witness::Promised>(promised[0]).slot, Index(9));
  const auto erased = written("slot/9/promised", {});
  ASSERT_EQ(erased.size(), 1U);
  EXPECT_EQ(std::get<witness::Released>(erased[0]).slot, Index(9));
  EXPECT_TRUE(written("incarnation", codec::encode(std::uint64_t{4})).empty());
}

TEST(SlotWitness, SaysWhatAMessageBindsItsSenderTo) {
  witness::Pledges pledges;
  log().told(in_slot(4, paxos::Promise{{3, NodeId(2)}, {}}), pledges);
  log().told(in_slot(4, paxos::Accept{{3, NodeId(2)}, {}}), pledges);
  log().told(codec::encode(Message(CatchUp{Index(1)})), pledges);
  ASSERT_EQ(pledges.size(), 1U);
  EXPECT_EQ(std::get<witness::Promised>(pledges[0]).slot, Index(4));
}

}  // namespace
}  // namespace quorate::slots::witness_test
