// Practical Byzantine Fault Tolerance (Castro, Liskov, OSDI'99; TOCS'02): see README.md for the rules and
// where each lives. A plain protocol object of the byzantine_log family.
//
// Fault model: of n replicas (n - 1) / 3 do anything, and know each other's keys; the others crash and come
// back with what they made durable. Messages are lost, repeated, delayed, reordered. Safety needs no clock.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "replog/byzantine/speaker.h"
#include "replog/pbft/messages.h"
#include "replog/pbft/new_view.h"
#include "replog/pbft/notary.h"
#include "replog/pbft/records.h"
#include "replog/pbft/rounds.h"

namespace quorate::pbft {

struct Options {                // equal at all replicas, but for the last two
  std::uint64_t interval = 32;  // of checkpoints: K
  std::uint64_t window = 256;   // between the watermarks: L, two intervals at least
  byzantine::StateOptions states = {};
  std::size_t most_runs = 2;     // under way at once; fewer runs share their signatures among more requests
  std::size_t most_values = 64;  // of a run
};

[[nodiscard]] Options options_of(const byzantine_log::Settings& settings);  // by name; see registry

class Pbft : public byzantine::Speaker<Message> {
 public:
  Pbft(const byzantine_log::Settings& settings, Options options, Recovered recovered);

  [[nodiscard]] std::optional<std::string> check_invariants() const;
  [[nodiscard]] std::string describe() const;

  // For tests and checks between nodes.
  [[nodiscard]] Epoch view() const override { return view_; }
  [[nodiscard]] bool changing() const { return changing_; }
  [[nodiscard]] Index stable() const { return stable_.index; }
  [[nodiscard]] const Digest& history() const { return history_; }
  [[nodiscard]] const Notary& notary() const override { return *notary_; }

 private:
  struct Known {
    Bytes value;
    Index slot;  // the last one that has it
  };

  // pbft.cc: dispatch, and who leads
  void receive(Context& c, NodeId from, Message&& message) override;
  void settled(Context& c) override;
  [[nodiscard]] bool only_asks(const Message& message) const override;
  [[nodiscard]] bool defers_writes() const override { return true; }
  void announce();

  // foresight.cc
  void look_ahead(NodeId from, const Message& message) const override;

  // ordering.cc: the normal case
  [[nodiscard]] bool leads() const;
  void propose() override;
  std::vector<Bytes> next_values();
  [[nodiscard]] bool acceptable(const Bytes& value) const;
  void accept(Run run, const std::vector<Bytes>& values);
  [[nodiscard]] bool due(const PrePrepare& m) const;
  [[nodiscard]] bool room_for(std::size_t bytes) const;
  void take_early(Context& c);
  void count_votes(Index first);
  void count_commits(Index first);
  void prepared(Round& round);
  void keep(std::shared_ptr<const Certificate> certificate);
  [[nodiscard]] bool between_watermarks(Index slot) const;
  void on(Context& c, NodeId from, PrePrepare& m);
  void on(Context& c, NodeId from, Prepare& m);
  void on(Context& c, NodeId from, Commit& m);

  // executing.cc
  void decide(Index slot, const Digest& value);
  void execute();
  Entry execute(const Digest& digest, const Bytes& value, bool& checkpoint);
  void learn(const Digest& digest, const Bytes& value, Index slot);

  // checkpoints.cc
  void mark();
  void stabilize(Context& c, const Proof& proof);
  void forget_below(Index index);
  void on(Context& c, NodeId from, Checkpoint& m);
  void on(Context& c, NodeId from, const Stable& m);

  // view_change.cc
  void change_view(Context& c, Epoch to);
  [[nodiscard]] ViewChange own_change() const;
  void join(Context& c);
  [[nodiscard]] bool given_up() const;
  void collect(Context& c);
  void enter(Context& c, const NewView& m);
  void open(Context& c);
  void keep_for_later(NodeId from, Epoch view, Message message);
  void on(Context& c, NodeId from, ViewChange& m);
  void on(Context& c, NodeId from, NewView& m);

  // catching_up.cc: time, and what was missed
  void tick(Context& c, bool stood_still) override;
  void watch(Instant now);
  [[nodiscard]] bool suspects(Instant now) const;
  [[nodiscard]] bool behind() const;
  [[nodiscard]] bool lags() const { return bare_ || executed_ < stable_.index; }
  [[nodiscard]] bool unfit_to_lead() const;
  [[nodiscard]] bool moves();
  void push();
  void help(NodeId to, const Status& m);
  void repeat_rounds(NodeId to, Index behind);
  void tell_view(NodeId to);
  void tell_executed(NodeId to, Index behind);
  [[nodiscard]] Status status(bool stuck) const;
  [[nodiscard]] std::vector<Digest> missing() const;
  [[nodiscard]] Index slot_of(const Digest& lacked) const;
  void ask_for_values(Context& c, NodeId of);
  void on(Context& c, NodeId from, const Status& m);
  void on(Context& c, NodeId from, Executed& m);
  void on(Context& c, NodeId from, const AskValues& m);
  void on(Context& c, NodeId from, const Values& m);

  // states.cc
  [[nodiscard]] bool may_forget(Index index) const override { return index <= stable_.index; }
  void forget_log(Index index) override;
  void go_on_from(const Foundation& at) override;
  void state_came() override { execute(); }

  // recovery.cc
  std::optional<std::string> recover(Recovered& found);
  void resume(Context& c) override;

  Options options_;
  std::optional<Notary> notary_;

  // The view.
  Epoch view_;
  bool changing_ = false;
  Bytes began_with_;         // encoded NewView
  std::deque<Run> opening_;  // of what follows from it, not accepted yet
  std::map<NodeId, ViewChange> changes_;
  std::map<NodeId, std::vector<Message>> later_;  // messages of later views

  // Ordering in this view.
  Index next_;                     // the first slot that no accepted run has
  std::map<Index, Round> rounds_;  // by their first slots, above the low watermark
  std::map<Index, PrePrepare> early_;
  std::map<Index, std::shared_ptr<const Certificate>> prepared_;  // of each slot the latest

  std::unordered_map<Digest, Known> values_;
  std::set<Digest> asked_;              // values that were asked for since the last tick
  std::map<RecordKey, Index> records_;  // of runs and certificates; their last slots

  // What was executed.
  Index base_;  // behind it `log_` begins
  std::deque<Digest> log_;
  Digest history_;                   // of all that was executed: each digest with the one before
  std::map<Index, Digest> decided_;  // not executed yet

  // Checkpoints.
  Proof stable_;
  std::map<Index, Digest> marks_;  // own ones, from the stable one on
  std::map<NodeId, std::map<Index, Checkpoint>> checkpoints_;

  std::uint64_t proposed_upto_ = 0;  // of the arrivals, in this view

  // Time.
  std::optional<Instant> new_view_due_;
  bool suspects_ = false;  // the primary of this view
  std::map<NodeId, Status> peers_;
  Status last_status_;
  unsigned still_ = 0;  // ticks without a change
  std::map<Index, std::map<NodeId, Digest>> vouched_;
};

// The erased form. Fails by an immediate Halt event at start when what was recovered contradicts itself, or
// when there are no keys.
std::unique_ptr<byzantine_log::Protocol> make_pbft(const byzantine_log::Settings& settings,
                                                   Recovered recovered);
std::unique_ptr<byzantine_log::Protocol> make_with(const Options& options,
                                                   const byzantine_log::Settings& settings,
                                                   Recovered recovered);
[[nodiscard]] std::vector<Write> begin_with(const SnapshotMeta& state);

}  // namespace quorate::pbft
