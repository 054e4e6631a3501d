// Chained HotStuff (Yin, Malkhi, Reiter, Gueta, Abraham, PODC 2019): see README.md for the rules and where
// each lives. A plain protocol object of the byzantine_log family.
//
// Fault model: of n replicas (n - 1) / 3 do anything, and know each other's keys; the others crash and come
// back with what they made durable. Messages are lost, repeated, delayed, reordered. Safety needs no clock.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "replog/byzantine/speaker.h"
#include "replog/hotstuff/messages.h"
#include "replog/hotstuff/notary.h"
#include "replog/hotstuff/records.h"

namespace quorate::hotstuff {

struct Options {  // equal at all replicas, but for the last one
  // Views that one replica leads in a row, unless the others give it up. Each turn of a member that is down
  // costs a time-out, so turns are long.
  std::uint64_t turn = 1'000'000;
  byzantine::StateOptions states = {};
  std::size_t most_values = 256;  // of a block
};

[[nodiscard]] Options options_of(const byzantine_log::Settings& settings);  // by name; see registry

class HotStuff : public byzantine::Speaker<Message> {
 public:
  HotStuff(const byzantine_log::Settings& settings, Options options, Recovered recovered);

  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

  // For tests and checks between nodes.
  [[nodiscard]] Epoch view() const override { return view_; }
  [[nodiscard]] const Certificate& highest() const { return promise_.highest; }
  [[nodiscard]] const Certificate& locked() const { return promise_.locked; }
  [[nodiscard]] const Notary& notary() const override { return *notary_; }

 private:
  struct Known {  // a block that is not executed: its leader proposed it, or a quorum voted for it
    Digest digest;
    Block block;
    Bytes encoded;
    bool recorded = false;
  };
  struct Executed {
    Bytes block;
    Index last;  // of its slots
    Epoch view;
  };
  struct Branch {  // from the last executed block to another one
    std::vector<const Known*> blocks;
    bool whole = false;
    std::optional<Certificate> lacks;  // neither: it leaves what was executed
  };

  // hotstuff.cc: dispatch
  void receive(Context& c, NodeId from, Message&& message) override;
  [[nodiscard]] bool only_asks(const Message& message) const override;

  // foresight.cc
  void look_ahead(NodeId from, const Message& message) const override;

  // voting.cc: proposals and votes
  void propose() override;
  [[nodiscard]] bool decide(const Certificate& certificate);
  [[nodiscard]] std::vector<hotstuff::Request> next_requests(const Branch& branch) const;
  [[nodiscard]] bool safe(const Certificate& justify) const;
  [[nodiscard]] bool acceptable(const Block& block) const;
  void vote(const Digest& digest);
  void tell_vote();
  void on(Context& c, NodeId from, Proposal& m);
  void on(Context& c, NodeId from, Vote& m);

  // chain.cc: what follows from certificates
  [[nodiscard]] const Known* find(const Digest& digest) const;
  [[nodiscard]] Branch branch_to(const Certificate& certificate) const;
  void raise(const Certificate& certificate);
  void follow(const Certificate& certificate);
  void commit(const Certificate& certificate);
  void execute(const Digest& digest, const Block& block, const Bytes& encoded);
  void forget_blocks();
  [[nodiscard]] bool may_forget(Index /*index*/) const override { return true; }
  void forget_log(Index index) override;
  void go_on_from(const Foundation& at) override;

  // pacemaker.cc: views and time
  void enter(Epoch view);
  void enter(const Passage& passage);
  void tick(Context& c, bool stood_still) override;
  void settled(Context& c) override;
  void watch_leader(Instant now, bool lacks);
  [[nodiscard]] bool doubts(Instant now) const { return patience_.waited(now) >= patience_.limit() / 2; }
  void want(Epoch view, NodeId of);
  void pass(Epoch view);
  [[nodiscard]] std::size_t wishes_for(Epoch view) const;
  void on(Context& c, NodeId from, NewView& m);
  void on(Context& c, NodeId from, const Doubt& m);

  // catching_up.cc: what was missed
  void repeat();
  void ask_for_blocks();
  [[nodiscard]] const Certificate& goal_for(const Status& m) const;
  bool take_blocks(const News& m);
  [[nodiscard]] Status status(bool answer) const;
  void help(NodeId to, const Status& m);
  void on(Context& c, NodeId from, const Status& m);
  void on(Context& c, NodeId from, const News& m);

  // recovery.cc
  std::optional<std::string> recover(Recovered& found);
  void resume(Context& c) override;
  void record();

  Options options_;
  std::optional<Notary> notary_;

  // What binds this replica, and is durable before it tells others.
  Promise promise_;
  bool changed_ = false;  // in this step, so that it must be written

  // The chain.
  std::map<Digest, Known> blocks_;
  Digest tip_;  // the last executed block
  Epoch tip_view_;
  std::deque<Executed> log_;   // executed blocks, for others
  Index base_;                 // `log_` begins behind it
  std::vector<Bytes> replay_;  // executed before this start

  // This view.
  Epoch view_;
  Epoch proposed_;
  Epoch taken_;  // the last view whose proposal was kept
  Proposal proposal_;
  std::map<NodeId, Vote> votes_;      // the latest of each
  std::map<NodeId, NewView> wishes_;  // the latest of each
  std::optional<Proposal> early_;     // its parent is asked for

  // Time.
  Epoch timed_;  // the turn that the timer runs for
  Instant next_wish_;
  unsigned asked_ = 0;     // leaders to bring this replica into the next turn
  unsigned doubted_ = 0;   // replicas that it asked whether they wait, too
  bool seconded_ = false;  // one does
  Duration lacking_{};     // for so long it has lacked blocks
  bool fetching_ = false;  // blocks were asked for, and have not come
  NodeId source_;          // of what was heard last
  std::pair<Epoch, Index> last_tick_;
  unsigned still_ = 0;  // ticks without a change
};

// The erased form. Fails by an immediate Halt event at start when what was recovered contradicts itself, or
// when there are no keys.
std::unique_ptr<byzantine_log::Protocol> make_hotstuff(const byzantine_log::Settings& settings,
                                                       Recovered recovered);

}  // namespace quorate::hotstuff
