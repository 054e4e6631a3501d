// What each node's log holds, and how much of it is durable: kept from the nodes' writes and from what they
// were told of their disks, for properties that are judged across nodes.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "core/entry.h"
#include "core/ids.h"
#include "core/membership.h"

namespace quorate::check {

struct Ballot {  // a node's epoch, and whom it voted for in it
  Epoch epoch;
  NodeId vote;
};
// What records say of a node beside its log; each only where it was written.
struct Standing {
  std::optional<Ballot> ballot;
  std::optional<Epoch> synchronised;  // the epoch whose leader's log it took over last
};

class LogCopy {
 public:
  struct Mark {
    Epoch epoch;
    Ticket ticket;  // of the write that made it durable
  };

  void recovered(const Recovered& recovered, const Membership& initial, const Standing& standing);
  void written(Ticket ticket, const std::vector<Write>& writes, const Standing& standing);
  void durable(Ticket upto) { durable_ = std::max(durable_, upto); }
  // A ballot that became durable since the last call, in the order of their writing.
  [[nodiscard]] std::optional<Ballot> next_ballot();

  [[nodiscard]] Index last() const { return base_ + marks_.size(); }
  [[nodiscard]] Index base() const { return base_; }
  [[nodiscard]] Epoch epoch() const { return epoch_; }                  // the node's, durable or not
  [[nodiscard]] Epoch durable_epoch() const { return durable_epoch_; }  // of the ballots that were asked for
  [[nodiscard]] const Mark* at(Index index) const {
    return index > base_ && index <= last() ? &marks_[index - base_ - 1] : nullptr;
  }
  // What is in front of the base was committed.
  [[nodiscard]] bool holds(Index index, Epoch epoch) const {
    const Mark* mark = at(index);
    return index <= base_ || (mark != nullptr && mark->epoch == epoch);
  }
  // The configuration the node goes by: the last in its log, committed or not.
  [[nodiscard]] const Membership& membership() const { return configurations_.back().membership; }
  [[nodiscard]] Index membership_index() const { return configurations_.back().index; }

  // What would be found if the node crashed now and lost all it was not told to be durable. None while a
  // write is under way that takes entries away, and what stood before it is not known any more.
  struct Durable {
    Epoch rank;  // by this, then by the rest, logs are compared: the last epoch whose leader's log this was
    Epoch last_epoch;
    Index last;
    const Membership* membership;
    [[nodiscard]] bool more_recent_than(const Durable& other) const {
      return std::tuple(rank, last_epoch, last) > std::tuple(other.rank, other.last_epoch, other.last);
    }
  };
  [[nodiscard]] std::optional<Durable> durable_part() const;
  [[nodiscard]] bool holds_durably(Index index, Epoch epoch) const {
    const Mark* mark = at(index);
    return index <= base_ || (mark != nullptr && mark->epoch == epoch && mark->ticket <= durable_);
  }

 private:
  struct Configuration {
    Index index;
    Ticket ticket;
    Membership membership;
  };
  void append(Ticket ticket, const Entry& entry);
  void truncate(Ticket ticket, Index from);
  void restart_behind(Ticket ticket, const SnapshotMeta& meta);

  Index base_;  // marks_[0] is the entry behind it
  Epoch base_epoch_;
  std::vector<Mark> marks_;
  std::vector<Configuration> configurations_{{}};
  Epoch epoch_;
  Epoch durable_epoch_;
  std::deque<std::pair<Ticket, Ballot>> ballots_;  // not durable yet, or not asked for yet
  std::vector<std::pair<Ticket, Epoch>> synchronised_;
  Ticket durable_;
  Ticket shrunk_;  // the latest write that took entries away
};

class LogCopies {
 public:
  // The node lost durable entries of epochs up to this one, and knows it: it votes for nobody until its
  // durable log is that of a later epoch. Only then it can have all that was ever committed counting its
  // copy.
  void lost_entries(NodeId node, Epoch upto) { lost_[node] = upto; }
  // To be asked whenever more of it became durable.
  void regain(NodeId node) {
    if (!abstains(node)) return;
    const auto durable = of(node).durable_part();
    if (durable && durable->rank > lost_.at(node)) lost_.erase(node);
  }
  [[nodiscard]] bool abstains(NodeId node) const { return lost_.contains(node); }

  LogCopy& of(NodeId node) { return copies_[node]; }
  [[nodiscard]] const LogCopy* find(NodeId node) const {
    const auto found = copies_.find(node);
    return found == copies_.end() ? nullptr : &found->second;
  }
  void lost(NodeId node) { copies_.erase(node); }  // it will never come back
  [[nodiscard]] const std::map<NodeId, LogCopy>& all() const { return copies_; }

 private:
  std::map<NodeId, LogCopy> copies_;
  std::map<NodeId, Epoch> lost_;
};

}  // namespace quorate::check
