// For tests: what a server needs of any log among liars. A protocol instantiates the suite with a type that
// has its `Message` and its `make`.
#pragma once

#include <string>

#include "replog/byzantine/test_replica.h"

namespace quorate::byzantine {

template <class P>
class Serving : public testing::Test {
 protected:
  using Message = typename P::Message;

  void begin(const rl::Settings& settings) {
    cluster = std::make_unique<TestCluster<Message>>(P::make, settings);
  }
  // Commands flow in every heartbeat, so no replica ever finds the cluster idle.
  void load(NodeId client, int heartbeats, int commands = 1) {
    for (int i = 0; i < heartbeats; ++i) {
      for (int k = 0; k < commands; ++k) cluster->propose(client, "load");
      cluster->run();
      cluster->wait(1);
    }
  }
  void cut_off(NodeId node) {
    cluster->network = [node](NodeId from, NodeId to, Message&) { return from != node && to != node; };
  }

  std::unique_ptr<TestCluster<Message>> cluster = std::make_unique<TestCluster<Message>>(P::make);
};
TYPED_TEST_SUITE_P(Serving);

TYPED_TEST_P(Serving, AnyNumberOfVotersServesAndALearnerFollows) {
  for (std::uint64_t voters = 1; voters <= 7; ++voters) {
    this->begin(test_settings(voters, 1));
    this->cluster->command(NodeId(voters), "a");
    for (std::uint64_t id = 1; id <= voters + 1; ++id)
      EXPECT_THAT(this->cluster->executed[NodeId(id)], testing::ElementsAre("a")) << id << " of " << voters;
  }
}

TYPED_TEST_P(Serving, ALearnerCompletesNoQuorum) {
  this->begin(test_settings(4, 1));
  this->cluster->stop(n3);
  this->cluster->stop(n4);
  this->load(n1, 20);
  EXPECT_THAT(this->cluster->executed, testing::IsEmpty());
}

TYPED_TEST_P(Serving, AMemberThatIsDownCostsNoTimeOut) {
  this->cluster->stop(n2);
  for (int i = 0; i < 20; ++i) this->cluster->command(n3, "a");
  EXPECT_THAT(this->cluster->executed[n3], testing::SizeIs(20));
}

TYPED_TEST_P(Serving, AReplicaThatAloneSuspectsTheLeaderExecutesWithoutDelay) {
  this->cut_off(n4);
  this->load(n4, 10);
  this->cluster->network = {};
  this->cluster->wait(20);
  this->cluster->command(n4, "at once");
  EXPECT_THAT(this->cluster->executed[n4], testing::Contains("at once"));
  EXPECT_EQ(this->cluster->leader[n4], n1);
  this->cluster->stop(n2);  // now its vote is needed
  this->cluster->command(n1, "later");
  this->cluster->wait(60);
  EXPECT_THAT(this->cluster->executed[n4], testing::Contains("later"));
}

TYPED_TEST_P(Serving, AReplicaCatchesUpUnderLoad) {
  this->cut_off(n4);
  this->load(n2, 2, 40);
  this->cluster->network = {};
  this->load(n2, 4, 40);
  EXPECT_THAT(this->cluster->executed[n4], testing::SizeIs(240));
}

TYPED_TEST_P(Serving, AReplicaCatchesUpWhenOneCommandFillsAMessage) {
  rl::Settings settings = test_settings();
  settings.max_batch_bytes = 4;
  this->begin(settings);
  this->cut_off(n4);
  this->load(n2, 1, 10);
  this->cluster->network = {};
  this->cluster->wait(20);
  EXPECT_THAT(this->cluster->executed[n4], testing::SizeIs(10));
}

// Clement et al., "Making Byzantine Fault Tolerant Systems Tolerate Byzantine Faults" (NSDI 2009).
TYPED_TEST_P(Serving, AClientThatAvoidsTheLeaderDoesNotDeposeIt) {
  this->cluster->network = [](NodeId from, NodeId to, auto&) { return from != n4 || to != n1; };
  this->cluster->command(n4, "bait");
  this->load(n2, 20);
  EXPECT_THAT(this->cluster->executed[n2], testing::Contains("bait"));
  EXPECT_EQ(this->cluster->leader[n2], n1);
}

TYPED_TEST_P(Serving, ALeaderThatCensorsOneClientIsDeposed) {
  this->cluster->network = [](NodeId, NodeId to, auto& message) {
    const auto* request = std::get_if<Request>(&message);
    return to != n1 || request == nullptr || request->id.client != n4;
  };
  this->cluster->command(n4, "censored");
  this->load(n3, 10);
  EXPECT_THAT(this->cluster->executed[n4], testing::Contains("censored"));
  EXPECT_EQ(this->cluster->leader[n4], n2);
}

TYPED_TEST_P(Serving, ALargeCommandPassesTheScreen) {
  this->cluster->command(n2, std::string(2U << 20U, 'x'));
  EXPECT_EQ(this->cluster->executed[n4].size(), 1U);
}

REGISTER_TYPED_TEST_SUITE_P(Serving, AnyNumberOfVotersServesAndALearnerFollows, ALearnerCompletesNoQuorum,
                            AMemberThatIsDownCostsNoTimeOut,
                            AReplicaThatAloneSuspectsTheLeaderExecutesWithoutDelay,
                            AReplicaCatchesUpUnderLoad, AReplicaCatchesUpWhenOneCommandFillsAMessage,
                            AClientThatAvoidsTheLeaderDoesNotDeposeIt, ALeaderThatCensorsOneClientIsDeposed,
                            ALargeCommandPassesTheScreen);

}  // namespace quorate::byzantine
