// Which generation each member says it is in, and what follows from that where members may lie.
#pragma once

#include <algorithm>
#include <array>
#include <map>

#include "quorum/quorum.h"
#include "replica/common.h"

namespace quorate::replica {

class Standings {
 public:
  explicit Standings(Common& common) : common_(common) {}

  void tell(NodeId to) {
    const State& state = common_.state;
    const bool byzantine = common_.lineage.byzantine();
    const bool may_forget =
        byzantine && common_.generation_is_over() && state.applied().index != durable_end_;
    common_.send(to, Standing{runs(), may_forget ? now() : state.generation().number, byzantine,
                              state.applied().index});
  }
  // Others leave a generation on this node's word that it has the end. So a crash must not take that back,
  // and the protocol's own log may not have it yet.
  void end_is_durable(Index end) { durable_end_ = end; }
  // A node that lacks the state of its generation can take nobody along, and does not count as gone on.
  [[nodiscard]] std::uint64_t runs() const { return std::min(now(), common_.state.generation().number); }
  void tell_all() {
    for (const NodeId to : common_.counting()) {
      if (to != common_.config.self) tell(to);
    }
  }
  void hear(Instant at, NodeId from, const Standing& standing) {
    told_[from] = {standing, at, standing.runs >= now() && standing.applied >= earlier_[0]};
  }
  void expire(Instant at) {  // at each look
    earlier_ = {earlier_[1], common_.state.applied().index};
    std::erase_if(told_,
                  [&](const auto& told) { return at - told.second.at > 2 * common_.config.answer_timeout; });
  }

  [[nodiscard]] bool answers(NodeId node) const { return told_.contains(node); }
  // It has applied what this node had two looks before.
  [[nodiscard]] bool keeps_up(NodeId node) const { return answers(node) && told_.at(node).keeps_up; }
  // This node's generation has ended at an honest member.
  [[nodiscard]] bool ended() const { return ended(now()); }
  [[nodiscard]] bool ended(std::uint64_t generation) const {
    return common_.one_honest([&](NodeId voter) { return of(voter).reached > generation; });
  }
  // The keyspace runs a protocol by now whose members trust each other.
  [[nodiscard]] bool trust_is_back() const {
    return common_.one_honest(
        [this](NodeId voter) { return of(voter).runs > now() && !of(voter).byzantine; });
  }
  // A node that leaves a generation stops its protocol. By then f + 1 honest members must have the state at
  // its end, or the others could neither commit that end nor believe the state.
  [[nodiscard]] bool may_leave() const {
    if (!common_.membership.votes(common_.config.self)) return true;
    const auto gone_on = [this](NodeId voter) { return of(voter).runs > now(); };
    // A removed node also stops to answer. Then f + 1 honest members must have gone on, to take the rest
    // along.
    if (common_.state.removed(common_.config.self))
      return common_.counted(gone_on) > 2 * quorum::byzantine_faults(common_.counting().size());
    const std::size_t there = 1 + common_.counted([this](NodeId voter) { return of(voter).reached > now(); });
    return there >= quorum::byzantine_quorum(common_.counting().size()) || common_.one_honest(gone_on);
  }

 private:
  struct Told {
    Standing standing;
    Instant at;
    bool keeps_up = false;
  };
  [[nodiscard]] std::uint64_t now() const { return common_.lineage.now().number; }
  [[nodiscard]] Standing of(NodeId voter) const {
    const auto told = told_.find(voter);
    return told == told_.end() ? Standing() : told->second.standing;
  }

  Common& common_;
  std::map<NodeId, Told> told_;
  Index durable_end_;
  std::array<Index, 2> earlier_;  // applied here at the last looks
};

}  // namespace quorate::replica
