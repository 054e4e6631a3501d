// One node's part in a ledger on a chain (docs/adr/0028-chains-order-and-final-blocks-are-executed.md). It
// drives the chain's follower, executes what that finds final, and passes transactions on. It has no I/O of
// its own, so the simulator runs it as it is.
#pragma once

#include <deque>
#include <memory>
#include <set>

#include "core/gate.h"
#include "ethereum/ledger/hosting.h"
#include "ethereum/ledger/transfer.h"

namespace quorate::ledger {

class Participant final : public node::Stateful {
 public:
  Participant(node::Node& node, node::Opened opened, Setup setup);
  ~Participant() override;

  [[nodiscard]] const Charter& charter() const { return setup_.charter; }
  [[nodiscard]] const Executor& books() const { return executor_; }
  [[nodiscard]] model::Intake& intake() { return intake_; }

  // Why it serves no client. Empty: it does.
  [[nodiscard]] std::string obstacle() const;
  [[nodiscard]] bool catching_up() const;
  // Without an obstacle. What the pool takes goes to the other nodes too.
  [[nodiscard]] model::Intake::Verdict submit(const Bytes& raw);

  struct Standing {
    std::uint64_t height = 0;  // of the chain that it follows
    std::size_t members = 0;
    std::size_t heard = 0;  // of those, itself too
    bool catching_up = false;
    bool alarm = false;
    std::optional<Address> account;  // that it mines or validates for
    std::set<NodeId> producers;      // by name_of(); none under proof of work
    std::uint64_t undone = 0;        // blocks, since it started
    std::uint64_t fetched = 0;       // states, likewise
  };
  [[nodiscard]] Standing standing() const;

  void start() override;
  void receive(NodeId from, const Bytes& frame) override;
  void timer(TimerId id) override;
  void persisted(Ticket upto) override;
  bool turn() override;
  void close() override { *open_ = false; }

 private:
  class Host;
  using Effect = Gate<chain::Event>::Held;

  [[nodiscard]] bool follows() const;
  [[nodiscard]] Duration round_trip() const;
  [[nodiscard]] chain::Settings settings() const;
  void begin_to_follow();
  template <class Call>
  void drive(Call call);
  void resume();
  void carry_out(Effect& effect);
  void keep(Persist& persist);
  void hear(NodeId from, Message message);
  void do_chores();
  void fetch_on();
  bool execute();
  bool admit_heard();
  void say(bool grave, const std::string& words) const;
  void sound_alarm(const std::string& words);

  Setup setup_;
  std::vector<NodeId> members_;
  Executor executor_;
  model::Intake intake_;
  std::unique_ptr<Host> host_;
  std::unique_ptr<chain::Follower> follower_;
  chain::Follower::Out out_;
  Gate<chain::Event> gate_;
  std::deque<std::pair<Ticket, Ticket>> tickets_;  // the group's, and the follower's that it stands for

  std::vector<Bytes> taken_;  // from clients, in this turn
  std::deque<Bytes> heard_;   // from other nodes, and not checked yet
  std::size_t heard_bytes_ = 0;

  std::unique_ptr<Fetch> fetch_;
  std::set<NodeId> sources_;  // that have outrun this node
  NodeId last_source_;
  std::uint64_t height_before_ = 0;  // at the last chores
  Instant spares_until_;

  std::string alarm_;
  std::uint64_t undone_ = 0;
  std::uint64_t fetched_ = 0;
  std::shared_ptr<bool> open_ = std::make_shared<bool>(true);
};

}  // namespace quorate::ledger
