// What an acceptor remembers (Paxos Made Simple §2.2, §3): the highest ballot it promised, once for all
// slots, and in each slot the value of the highest ballot that it accepted. And how that stands on the disk.
//
// Slots are accepted in any order. The values of the slots up to the first gap stand in the node's log, each
// written once: that is the ordinary way, one append for one batch. What is behind a gap is a record for each
// slot, until the gap is filled. A value that is accepted again in a later ballot stays where it is: only the
// ballot is noted (`again`). A slot whose value another one takes is written anew with all behind it.
#pragma once

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/entry.h"
#include "core/time.h"
#include "replog/multi_paxos/ballot.h"
#include "replog/multi_paxos/messages.h"

namespace quorate {
class Canonical;
}

namespace quorate::multi_paxos {

// What a value costs in bounds on bytes: its payload and a constant, so that empty ones count too.
inline std::size_t cost(const Entry& value) { return value.payload.size() + 32; }

class Acceptor {
 public:
  // What stands behind a gap is bounded: more is not accepted until the gap is filled.
  explicit Acceptor(std::size_t max_ahead_bytes) : max_ahead_bytes_(max_ahead_bytes) {}

  // An error says why what was found can not be that of an acceptor.
  [[nodiscard]] std::optional<std::string> recover(Recovered& recovered);

  [[nodiscard]] const Ballot& promised() const { return promised_; }
  void promise(const Ballot& ballot);  // a higher one

  // In the promised ballot, in neighbouring slots. False if there was no room for all of it.
  [[nodiscard]] bool accept(std::vector<Entry> values);
  // Where it was asked to accept another value than was decided: going on would let replicas diverge.
  [[nodiscard]] std::optional<Index> contradicted() const { return contradicted_; }
  // The proposer of the promised ballot says that these are decided; so they are here where its value was
  // accepted.
  void told(Index decided);
  // This was chosen in the slot behind the decided ones.
  void choose(Entry value);
  // The same, of a value that is here already; false if it is another one.
  [[nodiscard]] bool choose_own(Epoch epoch);

  [[nodiscard]] Index base() const { return base_; }                // what is up to it was cut away
  [[nodiscard]] Index last() const { return base_ + log_.size(); }  // the end in front of the first gap
  [[nodiscard]] Index decided() const { return decided_; }  // all slots up to this one are, and known here
  // What the proposer of the promised ballot has open is accepted up to this slot.
  [[nodiscard]] Index held() const { return held_; }
  [[nodiscard]] const Entry& at(Index slot) const { return log_[(slot - base_) - 1].value; }
  [[nodiscard]] const Vote* vote(Index slot) const;

  // Values of slots [first, last], as many as fit `max_bytes`, at least one.
  [[nodiscard]] std::vector<Entry> values(Index first, Index last, std::size_t max_bytes) const;
  // All votes from a slot on. `upto`: none, or where it ends because it would be more than `max_bytes`.
  [[nodiscard]] std::vector<Vote> votes_from(Index from, std::size_t max_bytes, Index& upto) const;
  // The epochs of the values in slots [from, last], of so many runs at most.
  [[nodiscard]] std::vector<Run> runs(Index from, Index last) const;

  // The state up to meta.index is safe elsewhere. Of the values up to there so many entries stay in memory,
  // of so many bytes.
  void cut(const SnapshotMeta& meta, std::size_t keep_entries, std::size_t keep_bytes);
  // A state came that is ahead of what is decided here. What was accepted behind it stays.
  void restore(const SnapshotMeta& meta);

  // A restart is to find this slot decided, once the next write is durable.
  void note_decided(Index slot) { learnt_ = learnt_ || noted_ < slot; }

  // What changed since the last call, to be made durable as one; told by wrote() under which ticket.
  [[nodiscard]] bool promise_staged() const { return promise_staged_; }
  [[nodiscard]] std::vector<Write> take_writes();
  void wrote(Ticket ticket, Instant now) { unsettled_.push_back({ticket, last(), now}); }
  void persisted(Ticket upto);
  [[nodiscard]] Index durable() const { return durable_; }  // the log, up to here
  [[nodiscard]] bool stalled(Instant now, Duration limit) const {
    return !unsettled_.empty() && now - unsettled_.front().since > limit;
  }
  void forgive(Instant now, Duration stood_still);  // this node: that is not held against its disk, once

  [[nodiscard]] Epoch highest_round() const { return highest_round_; }  // heard of, with what was decided
  void heard_of(Epoch round) { highest_round_ = std::max(highest_round_, round); }
  [[nodiscard]] std::size_t ahead() const { return ahead_.size(); }
  [[nodiscard]] std::optional<std::string> check_invariants() const;
  void canonical(Canonical& to, Ticket settled) const;

  // Slots whose value was accepted again, in a ballot of a later round than that of its epoch.
  struct Again {
    Index first;
    Index last;
    Epoch round;
  };
  struct Prefix {  // known to be decided, when it was written last
    Index decided;
    Epoch round;
  };

 private:
  [[nodiscard]] Vote& own(Index slot) { return log_[(slot - base_) - 1]; }
  void put(Entry value, Epoch round);
  [[nodiscard]] bool put_ahead(Entry value, Epoch round);
  void drop_ahead(Index slot);
  void join_ahead();
  void note_again(Index slot, Epoch round);
  void forget_again(Index slot);
  void advance();

  struct Unsettled {
    Ticket ticket;
    Index last;
    Instant since;
    bool forgiven = false;
  };

  std::size_t max_ahead_bytes_;
  Ballot promised_;
  Index base_;
  std::deque<Vote> log_;
  std::map<Index, Vote> ahead_;  // behind the first gap
  std::size_t ahead_bytes_ = 0;
  Index decided_;
  Index told_;  // in the promised ballot
  Index held_;
  Epoch highest_round_;
  std::optional<Index> contradicted_;

  // On the way to the disk.
  std::vector<Write> staged_;  // records, and a cut
  bool promise_staged_ = false;
  std::vector<Again> again_;
  bool again_staged_ = false;
  Index written_;        // the log ends there, on the disk or on its way
  Index changed_;        // the first written slot that has another value now; none: there is none
  bool learnt_ = false;  // the decided prefix is to be noted with the next write
  Index noted_;          // the decided prefix, as it was written last
  std::deque<Unsettled> unsettled_;
  Index durable_;
};
BOOST_DESCRIBE_STRUCT(Acceptor::Again, (), (first, last, round))
BOOST_DESCRIBE_STRUCT(Acceptor::Prefix, (), (decided, round))

}  // namespace quorate::multi_paxos
