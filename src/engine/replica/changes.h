// Membership changes and leadership transfers asked of a replica: done here if it leads, else by the leader.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <vector>

#include "core/replicated_log.h"
#include "replica/common.h"
#include "replica/held_changes.h"
#include "replica/operations.h"
#include "replica/reads.h"
#include "replica/runner.h"

namespace quorate::replica {

class Changes {
 public:
  Changes(Common& common, Runner& runner, Reads& reads);

  void reconfigure(const Env& env, std::vector<Member> members, Done done, std::vector<Member> base);
  void transfer(const Env& env, NodeId to, Done done);

  void pump(Env& env);
  void expire(const Env& env);
  void finish_in_force();
  // What the protocol tells.
  void leader_changed();
  void membership_changed(const replicated_log::MembershipChanged& event);
  void refused(const replicated_log::Refused& event);
  void protocol_ended();

  void heard_from(NodeId node) { held_.heard_from(node); }
  void on_frame(Env& env, NodeId from, ForwardReconfigure&& frame);
  void on_frame(Env& env, NodeId from, const ForwardTransfer& frame);
  void on_frame(const ForwardAnswer& frame);

  [[nodiscard]] bool idle() const { return own_.empty() && held_.idle(); }
  void close();

 private:
  struct Change {                                // under way
    std::optional<std::vector<Member>> members;  // none: a transfer
    std::vector<Member> base;
    NodeId to;
    Done done;
    Instant deadline;
    Instant asked_at;
    bool asked = false;       // since the leader last changed
    bool accepted = false;    // by a leader, ever: from then on it may happen
    bool taken = false;       // accepted by the leader that was asked last
    bool unanswered = false;  // asked of another node, which has not answered yet
    bool forwarded = false;   // ever: a late copy of the request may find a leader that is no longer busy
    bool in_doubt = false;    // asked again while an earlier request may yet come to something
    bool caught_up = false;   // all is applied here that was committed when it was asked for
  };
  struct Asker {  // of a forwarded change
    NodeId node;
    std::uint64_t id = 0;
    std::uint64_t incarnation = 0;
    friend bool operator==(const Asker&, const Asker&) = default;
  };

  std::optional<std::uint64_t> begin(const Env& env, Change change, Done done);
  void ask(Env& env, std::uint64_t id);
  void answered(std::uint64_t id, std::optional<replicated_log::Refusal> refusal, bool ended = false);
  void ended(std::uint64_t id, std::optional<replicated_log::Refusal> refusal);
  void remember(const Asker& asker, replicated_log::Refusal for_copies);
  void answer(const Asker& asker, std::optional<replicated_log::Refusal> refusal, bool ended = false);
  [[nodiscard]] static std::optional<Failure> final_failure(const Change& change,
                                                            replicated_log::Refusal refusal, bool ended);
  [[nodiscard]] bool in_force(const Change& change) const;

  Common& common_;
  Runner& runner_;
  Reads& reads_;
  HeldChanges held_;
  std::map<std::uint64_t, Change> own_;
  // Done before its commit, unless a committed entry that is not applied yet ends the generation.
  std::uint64_t lasting_ = 0;
  // Of other nodes, accepted here, by the protocol's id.
  std::map<std::uint64_t, Asker> transfers_of_others_;
  std::map<std::uint64_t, Asker> reconfigurations_of_others_;
  // The latest refusals for good or in doubt. A late copy of such a request gets the same answer. A copy of
  // one that was carried out is left in doubt: its asker sees the outcome in the log.
  std::deque<std::pair<Asker, replicated_log::Refusal>> refusals_;
};

}  // namespace quorate::replica
