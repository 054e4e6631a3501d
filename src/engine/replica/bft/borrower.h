// Fetches a state from members that may lie. It asks all voters for a fingerprint, waits for f + 1 equal
// ones, takes the rows from one of these voters, and checks them. An attempt that times out gives the next
// one twice the time.
//
// The voters may stand still at different states, because they wait for this node's vote. So it also asks for
// the Charter of their generation. With that it can vote, and they come to one state.
#pragma once

#include <map>
#include <optional>

#include "replica/bft/fingerprint.h"
#include "replica/common.h"
#include "replica/snapshot_receiver.h"

namespace quorate::replica {

class Borrower {
 public:
  Borrower(Common& common, SnapshotReceiver& receiver) : common_(common), receiver_(receiver) {}

  void seek(const Env& env, Index least);  // again and again, while a state of at least that index is needed
  void stop();
  void on_frame(const Env& env, NodeId from, Offer frame);
  void on_frame(NodeId from, Charter frame);
  [[nodiscard]] std::optional<Charter> charter() const;  // that f + 1 have told, while no state is coming
  // Tells of the state once it is whole, checked and staged.
  std::optional<SnapshotMeta> on_frame(const Env& env, NodeId from, SnapshotChunk frame);

 private:
  struct Source {
    NodeId node;
    Offer offer;
    Instant progressed;
    Instant deadline;
    std::uint64_t transfer = 0;
    std::uint64_t next = 0;  // chunk
    Fingerprint fingerprint = {};
  };
  void choose_source(const Env& env);
  void drop_source();
  void ask(NodeId voter);
  [[nodiscard]] static bool fits(Source& source, const SnapshotChunk& chunk);

  Common& common_;
  SnapshotReceiver& receiver_;
  std::optional<AskOffer> asked_;
  Instant deadline_;
  unsigned attempts_ = 0;
  unsigned time_outs_ = 0;  // of attempts
  std::map<NodeId, Offer> offers_;
  std::map<NodeId, Charter> charters_;
  std::map<NodeId, unsigned> failed_in_;  // the last attempt in which a source failed
  std::optional<Source> source_;
};

}  // namespace quorate::replica
