// The input plays one traitor among four replicas of PBFT or HotStuff. It changes and invents that replica's
// messages, and signs them with a valid key. The other three must keep their invariants and execute one log.
#include <algorithm>

#include "fuzz.h"
#include "replog/byzantine/test_cluster.h"
#include "replog/hotstuff/hotstuff.h"
#include "replog/pbft/pbft.h"
#include "replog/testing/fuzz/signed.h"

namespace quorate::fuzz::traitor {
namespace {

void sign_as(NodeId node, pbft::Message& message) {
  const pbft::Notary notary = pbft_notary(node);
  if (auto* m = std::get_if<pbft::Request>(&message)) notary.sign(*m);
  if (auto* m = std::get_if<pbft::PrePrepare>(&message)) m->vote = notary.vote(digest_of(run_of(*m)));
  if (auto* m = std::get_if<pbft::Prepare>(&message)) m->vote = notary.vote(m->run);
  if (auto* m = std::get_if<pbft::Checkpoint>(&message))
    m->signature = notary.sign_checkpoint(m->index, m->history);
  if (auto* m = std::get_if<pbft::ViewChange>(&message)) notary.sign(*m);
  if (auto* m = std::get_if<pbft::NewView>(&message)) notary.sign(*m);
  if (auto* m = std::get_if<pbft::Testimony>(&message)) m->signature = notary.sign_state(m->foundation);
}

void sign_as(NodeId node, hotstuff::Message& message) {
  const hotstuff::Notary notary = hotstuff_notary(node);
  if (auto* m = std::get_if<hotstuff::Request>(&message)) notary.sign(*m);
  if (auto* m = std::get_if<hotstuff::Vote>(&message)) m->signature = notary.vote(m->view, m->block);
  if (auto* m = std::get_if<hotstuff::NewView>(&message)) m->signature = notary.want(m->view);
}

template <class Message>
void judge(byzantine::TestCluster<Message>& cluster, const std::vector<NodeId>& honest) {
  for (const NodeId node : honest) {
    const auto broken = cluster.replica(node).check_invariants();
    require(!broken, broken.value_or(""));
    require(!cluster.halted.contains(node), "an honest replica halts");
    for (const NodeId other : honest) {
      const auto& mine = cluster.executed[node];
      const auto& theirs = cluster.executed[other];
      const auto differ = std::ranges::mismatch(mine, theirs);
      require(differ.in1 == mine.end() || differ.in2 == theirs.end(), "the log splits");
    }
  }
}

template <class Message>
void betray(Choices& choices, const byzantine_log::Factory& make) {
  byzantine_log::Settings settings = byzantine::test_settings();
  settings.election_timeout = 2 * settings.heartbeat;
  settings.options = {{"interval", "2"}, {"window", "4"}, {"turn", "4"}};
  byzantine::TestCluster<Message> cluster(make, settings);
  const NodeId liar(1 + choices.below(2));
  std::vector<NodeId> honest = settings.initial.voters();
  std::erase(honest, liar);
  NodeId deaf;
  cluster.network = [&](NodeId from, NodeId to, Message& message) {
    const std::uint64_t how = from == liar ? choices.below(4) : 0;
    if (how == 3) {
      tamper(choices, message);
      sign_as(liar, message);
    }
    return how != 2 && to != deaf;
  };
  for (int step = 0; step < 32 && !choices.empty(); ++step) {
    switch (choices.below(4)) {
      case 0: cluster.command(NodeId(1 + choices.below(4)), std::to_string(step)); break;
      case 1: cluster.wait(2); break;
      case 2: deaf = NodeId(choices.below(8)); break;
      default: {
        auto message = generate<Message>(choices);
        sign_as(liar, message);
        cluster.say(liar, honest, message);
      }
    }
    judge(cluster, honest);
  }
}

}  // namespace
}  // namespace quorate::fuzz::traitor

QUORATE_FUZZ(traitor) {
  using quorate::fuzz::traitor::betray;
  quorate::Choices choices(input);
  if (choices.flip()) return betray<quorate::pbft::Message>(choices, quorate::pbft::make_pbft);
  betray<quorate::hotstuff::Message>(choices, quorate::hotstuff::make_hotstuff);
}
