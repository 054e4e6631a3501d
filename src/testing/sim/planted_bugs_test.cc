// Bugs that any protocol could have, each found within a few seeds and by the property that is meant for it.
// Those of one protocol are in its folder.
#include <algorithm>
#include <string_view>

#include <gtest/gtest.h>

#include "sim/planted.h"

namespace quorate::sim::planted_bugs_test {
namespace {

using namespace planted;  // NOLINT(google-build-using-namespace)

class AnswersBeforeDurable final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    if (auto* send = std::get_if<Send<Bytes>>(&effect)) send->after = Ticket();
    if (auto* emit = std::get_if<Emit<Event>>(&effect)) emit->after = Ticket();
  }
};

TEST(PlantedBugs, MessagesThatDoNotWaitForTheDiskAreFound) {
  EXPECT_TRUE(found(
      options_with(with<AnswersBeforeDurable>("raft"), "power_loss,restart_all,slow_disk,partition"), 1000));
}

class ReadsAtOnce final : public Spoiled {
  using Spoiled::Spoiled;
  bool spoil_input(In& input) override {
    auto* ask = std::get_if<Ask<replicated_log::Request>>(&input);
    auto* read = ask != nullptr ? std::get_if<replicated_log::ReadBarrier>(&ask->request) : nullptr;
    if (read == nullptr) return true;
    effects_.push_back(Emit<Event>{replicated_log::ReadReady{{read->id}, Index()}, Ticket()});
    return false;
  }
};

TEST(PlantedBugs, ReadsThatAskNobodyAreFound) {
  EXPECT_TRUE(found(options_with(with<ReadsAtOnce>("raft"), "none"), 20, "fresh reads"));
}

class SkipsAnEntry final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* emit = std::get_if<Emit<Event>>(&effect);
    auto* committed = emit != nullptr ? std::get_if<replicated_log::Committed>(&emit->event) : nullptr;
    if (committed == nullptr) return;
    for (Entry& entry : committed->entries) {
      if (entry.kind == EntryKind::payload && ++seen_ == 40) entry.payload = Bytes();
    }
  }
  int seen_ = 0;
};

TEST(PlantedBugs, AnEntryThatDiffersAtOneNodeIsFound) {
  EXPECT_TRUE(found(options_with(with<SkipsAnEntry>("raft"), "kill"), 50, "state machine safety"));
}

class ForgetsItsPromise final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* persist = std::get_if<Persist>(&effect);
    if (persist == nullptr) return;
    std::erase_if(persist->writes, [](const Write& write) {
      const auto* record = std::get_if<PutRecord>(&write);
      return record != nullptr && (record->key.ends_with("promised") || record->key.ends_with("accepted"));
    });
  }
};

TEST(PlantedBugs, APromiseThatIsNotWrittenIsFound) {
  auto paxos = options_with(with<ForgetsItsPromise>("paxos"), "restart_all,kill,partition,delay");
  EXPECT_TRUE(found(paxos, 10, "durable promise"));
}

class WaitsForNoDisk final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    if (auto* send = std::get_if<Send<Bytes>>(&effect)) send->after = Ticket();
  }
};

TEST(PlantedBugs, ABallotThatCouldBeUsedAgainIsFound) {
  auto paxos = options_with(with<WaitsForNoDisk>("paxos"), "none");
  EXPECT_TRUE(found(paxos, 10, "one ballot"));
}

TEST(PlantedBugs, AnAnswerInATermThatIsNotDurableIsFound) {
  EXPECT_TRUE(found(options_with(with<WaitsForNoDisk>("raft")), 20, "durable epoch"));
}

// Whatever it accepts it forgets with the same write.
class ForgetsWhatItAccepted final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* persist = std::get_if<Persist>(&effect);
    if (persist == nullptr || persist->writes.empty()) return;
    const auto* record = std::get_if<PutRecord>(&persist->writes.back());
    if (record != nullptr && record->key.ends_with("accepted") && !record->value.empty())
      persist->writes.emplace_back(PutRecord{record->key, {}});
  }
};

TEST(PlantedBugs, AnAcceptorThatForgetsWhatBindsItIsFound) {
  auto paxos = options_with(with<ForgetsWhatItAccepted>("paxos"), "none");
  EXPECT_TRUE(found(paxos, 1, "bound acceptor"));
}

// A read is answered by the slot in front of its own.
class ReadsInAnEarlierSlot final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* emit = std::get_if<Emit<Event>>(&effect);
    auto* ready = emit != nullptr ? std::get_if<replicated_log::ReadReady>(&emit->event) : nullptr;
    if (ready != nullptr) ready->index = ready->index.prev();
  }
};

TEST(PlantedBugs, AReadThatRidesOnASlotDecidedBeforeItIsFound) {
  auto paxos = options_with(with<ReadsInAnEarlierSlot>("paxos"), "none");
  EXPECT_TRUE(found(paxos, 5, "fresh reads"));
}

class NeverHandsOver final : public Spoiled {
  using Spoiled::Spoiled;
  bool spoil_input(In& input) override {
    const auto* ask = std::get_if<Ask<replicated_log::Request>>(&input);
    return ask == nullptr || !std::holds_alternative<replicated_log::TransferLeadership>(ask->request);
  }
};

TEST(PlantedBugs, AHandOverThatComesToNothingIsFound) {
  EXPECT_TRUE(found(options_with(with<NeverHandsOver>("raft"), "none"), 100, "liveness"));
}

class NeverChangesItsMembers final : public Spoiled {
  using Spoiled::Spoiled;
  bool spoil_input(In& input) override {
    const auto* ask = std::get_if<Ask<replicated_log::Request>>(&input);
    return ask == nullptr || !std::holds_alternative<replicated_log::Reconfigure>(ask->request);
  }
};

TEST(PlantedBugs, AChangeOfMembersThatComesToNothingIsFound) {
  auto paxos = options_with(with<NeverChangesItsMembers>("paxos"), "none");
  EXPECT_TRUE(found_saying(paxos, 40, "does not come into force"));
}

// Once it was given a whole state it takes no entries any more, and lives on states alone.
class LivesOnStates final : public Spoiled {
  using Spoiled::Spoiled;
  bool spoil_input(In& input) override {
    const auto* receive = restored_ ? std::get_if<Receive<Bytes>>(&input) : nullptr;
    if (receive == nullptr) return true;
    return explain(receive->message).find("\"entries\":[{") == std::string::npos;
  }
  void spoil(Effect<Bytes, Event>& effect) override {
    const auto* emit = std::get_if<Emit<Event>>(&effect);
    restored_ =
        restored_ || (emit != nullptr && std::holds_alternative<replicated_log::Restore>(emit->event));
  }
  bool restored_ = false;
};

TEST(PlantedBugs, ANodeThatIsBroughtOneStateAfterTheOtherIsFound) {
  EXPECT_TRUE(found_saying(options_with(with<LivesOnStates>("raft"), "none"), 600, "one state after the"));
}

class ClaimsToLead final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* emit = std::get_if<Emit<Event>>(&effect);
    auto* changed = emit != nullptr ? std::get_if<replicated_log::LeaderChanged>(&emit->event) : nullptr;
    if (changed != nullptr) changed->epoch = Epoch(1);
  }
};

TEST(PlantedBugs, TwoLeadersOfAnEpochAreFound) {
  EXPECT_TRUE(
      found(options_with(with<ClaimsToLead>("raft"), "kill,transfer,partition"), 50, "election safety"));
}

class BreaksItsInvariant final : public Spoiled {
 public:
  using Spoiled::Spoiled;
  [[nodiscard]] std::optional<std::string> check_invariants() const override {
    return seen_ > 300 ? std::optional<std::string>("planted") : std::nullopt;
  }

 private:
  bool spoil_input(In&) override { return ++seen_ != 0; }
  int seen_ = 0;
};

TEST(PlantedBugs, ABrokenInvariantIsFound) {
  EXPECT_TRUE(found(options_with(with<BreaksItsInvariant>("raft"), "none"), 1, "invariant"));
}

class StopsForNothing final : public Spoiled {
  using Spoiled::Spoiled;
  bool spoil_input(In&) override {
    if (++seen_ == 300) effects_.push_back(Emit<Event>{replicated_log::Halt{"planted"}, Ticket()});
    return true;
  }
  int seen_ = 0;
};

TEST(PlantedBugs, ANodeThatStopsWithoutNeedIsFound) {
  EXPECT_TRUE(found(options_with(with<StopsForNothing>("raft"), "none"), 1, "no needless stop"));
}

// The log says that it was cut behind a state which was not flushed.
class CutsItsLogTooFar final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* persist = std::get_if<Persist>(&effect);
    if (persist == nullptr) return;
    for (Write& write : persist->writes) {
      if (auto* snapshot = std::get_if<SnapshotTaken>(&write))
        snapshot->meta.index = snapshot->meta.index.next();
    }
  }
};

TEST(PlantedBugs, ALogCutBeforeTheStateIsDurableIsFound) {
  EXPECT_TRUE(found(options_with(with<CutsItsLogTooFar>("raft"), "kill"), 5, "whole log"));
}

// Tells of what is committed only when more is; at one node, which is therefore behind when all is quiet.
class LagsByOne final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* emit = std::get_if<Emit<Event>>(&effect);
    auto* committed = emit != nullptr ? std::get_if<replicated_log::Committed>(&emit->event) : nullptr;
    if (committed != nullptr) std::swap(committed->entries, held_);
  }
  std::vector<Entry> held_;
};

TEST(PlantedBugs, ANodeThatStaysBehindIsFound) {
  Descriptor lagging = sound("raft");
  lagging.make = [make = lagging.make](const replicated_log::Settings& settings,
                                       Recovered recovered) -> std::unique_ptr<Protocol> {
    auto inner = make(settings, std::move(recovered));
    if (settings.self != NodeId(3)) return inner;
    return std::make_unique<LagsByOne>(std::move(inner));
  };
  EXPECT_TRUE(found(options_with(lagging, "none"), 30, "convergence"));
}

class FallsSilent final : public Spoiled {
  using Spoiled::Spoiled;
  bool spoil_input(In& input) override {
    return !std::holds_alternative<Receive<Bytes>>(input) || ++seen_ < 300;
  }
  int seen_ = 0;
};

TEST(PlantedBugs, ANodeThatStopsListeningIsFound) {
  EXPECT_TRUE(found(options_with(with<FallsSilent>("raft"), "none"), 20, "liveness"));
}

// Asks for a timer that is due at once, again and again.
class NeverRests final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    if (auto* timer = std::get_if<SetTimer>(&effect)) timer->at = Instant();
  }
};

TEST(PlantedBugs, ARunThatDoesNotEndIsFound) {
  Options options = options_with(with<NeverRests>("raft"), "none");
  options.most_events = 300'000;
  options.commit_bound = options.recovery_bound = 1h;
  EXPECT_TRUE(found(options, 1, "termination"));
}

// Once it led it says so for ever.
class KeepsItsTitle final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* emit = std::get_if<Emit<Event>>(&effect);
    auto* changed = emit != nullptr ? std::get_if<replicated_log::LeaderChanged>(&emit->event) : nullptr;
    if (changed == nullptr) return;
    if (title_ && changed->leader.none()) *changed = *title_;
    if (!changed->leader.none()) title_ = *changed;
  }
  std::optional<replicated_log::LeaderChanged> title_;
};

TEST(PlantedBugs, ALeaderThatNobodyHearsAndThatGoesOnIsFound) {
  EXPECT_TRUE(found(options_with(with<KeepsItsTitle>("raft"), "none"), 60, "stability"));
}

// No bug at all, but faults beyond the promise: what a lease stands on is the bound on the clocks' speed.
Options leases(const char* faults) {
  Options options = options_with(sound("raft"), faults);
  options.lease_reads = true;
  options.operations = 1000;
  options.nodes = 3;
  return options;
}

class RejoinsInSilence final : public Spoiled {
  using Spoiled::Spoiled;
  void spoil(Effect<Bytes, Event>& effect) override {
    auto* emit = std::get_if<Emit<Event>>(&effect);
    auto* rejoining = emit != nullptr ? std::get_if<replicated_log::Rejoining>(&emit->event) : nullptr;
    if (rejoining != nullptr) rejoining->over = true;
  }
};

TEST(DamagedMajority, ANodeThatDoesNotSayWhatItLacksIsFound) {
  EXPECT_TRUE(found(options_with_damaged_majority(with<RejoinsInSilence>("raft")), 60, "refusal"));
}

TEST(BeyondThePromise, LeaseReadsUnderWildClocksAreFoundStale) {
  EXPECT_TRUE(found(leases("wild_clock,usurper"), 500, "fresh reads"));
}

TEST(WithinThePromise, LeaseReadsUnderDriftingClocksAreNot) {
  EXPECT_FALSE(found(leases("drift,usurper"), 100));
}

TEST(SteadyLeadership, IsKeptWhenOnlyFollowersAreCutOff) {
  EXPECT_FALSE(found(options_with(sound("raft"), "isolation"), 200));
}

}  // namespace
}  // namespace quorate::sim::planted_bugs_test
