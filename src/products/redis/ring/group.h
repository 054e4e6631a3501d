// One member of a keyspace by gossip, after Dynamo. It has no I/O: the server and the simulator run
// the same code. docs/design/gossip.md tells how its parts fit.
#pragma once

#include <memory>

#include "node/stateful.h"
#include "redis/ring/requests.h"
#include "redis/ring/warden.h"

namespace quorate::eventual {

// It is the companion of a log with make_charter_model().
class Group final : public node::Stateful {
 public:
  Group(node::Node& node, node::Opened opened, Settings settings);

  // What is under way when the group closes gets no answer.
  void execute(models::redis::Batch batch, Requests::Answered done);
  void leave(NodeId member, std::move_only_function<void(bool)> done) {
    warden_.propose(Leave{member}, std::move(done));
  }
  [[nodiscard]] Walker& walker() { return walker_; }

  // To look at.
  [[nodiscard]] const Site& site() const { return site_; }
  [[nodiscard]] const Peers& peers() const { return peers_; }
  [[nodiscard]] const Handoff& handoff() const { return handoff_; }
  [[nodiscard]] const AntiEntropy& anti_entropy() const { return anti_entropy_; }

  [[nodiscard]] bool lets_go(NodeId member) override;
  [[nodiscard]] std::uint64_t requests() const override { return site_.requests; }
  void start() override;
  void receive(NodeId from, const Bytes& frame) override;
  void timer(TimerId id) override;
  void persisted(Ticket upto) override { site_.persisted(upto); }
  bool turn() override;
  void close() override;

 private:
  [[nodiscard]] bool takes_part() const { return site_.round && site_.charter.has(site_.self); }
  void adopt(Charter charter);
  void follow_charter();
  void handle(NodeId from, const Message& message, bool same_charter);
  void answer(NodeId from, const Fetch& fetch);
  void answer(NodeId from, const Put& put);
  void tend();

  Site site_;
  Peers peers_{site_};
  Coordinator coordinator_{site_, peers_};
  AntiEntropy anti_entropy_{site_, peers_};
  Handoff handoff_{site_, peers_, coordinator_};
  Rounds rounds_{site_, peers_, coordinator_, anti_entropy_, handoff_};
  Warden warden_{site_, peers_, coordinator_, rounds_};
  Walker walker_{site_, peers_, coordinator_};
  Requests requests_{site_, coordinator_, walker_};
  Instant tend_at_;
  bool closed_ = false;
};

}  // namespace quorate::eventual
