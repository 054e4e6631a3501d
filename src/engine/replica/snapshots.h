// Whole states on their way: to nodes that the protocol can not bring up from its log, and from others to
// this one. Its log is cut with regard to them.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/replicated_log.h"
#include "replica/common.h"
#include "replica/far/hollow.h"
#include "replica/runner.h"
#include "replica/snapshot_receiver.h"
#include "replica/snapshot_sender.h"

namespace quorate::replica {

class Snapshots {
 public:
  Snapshots(Common& common, Runner& runner)
      : common_(common),
        runner_(runner),
        receiver_(common.state.home(), common.config.snapshot_timeout, &common.state.model()) {}

  struct Pinned {  // a state that later writes do not change
    SnapshotMeta meta;
    std::uint64_t generation = 0;
    std::shared_ptr<const storage::Reader> rows;
    Epoch known_epoch = {};
  };
  [[nodiscard]] Pinned pin();  // the state must be settled
  [[nodiscard]] SnapshotReceiver& receiver() { return receiver_; }

  void send(const Env& env, replicated_log::SendSnapshot wanted);
  void send(const Env& env, const replicated_log::SendSnapshot& wanted, const Pinned& state);
  void settled(const Env& env);  // the state: what waited for that is sent
  void pump(Env& env);
  // Tells what is wrong with this node's own state, where the sending of it has shown that.
  std::optional<std::string> tend(Env& env);

  void on_frame(Env& env, NodeId from, const SnapshotAck& frame);
  // A state that is complete, and of a later generation, so that the protocol is not asked.
  std::optional<replicated_log::Restore> on_frame(Env& env, NodeId from, SnapshotChunk&& frame);
  // The protocol takes a received state over by cutting its log in front of it.
  void persisting(const std::vector<Write>& writes);
  // The received state replaces the live one; false where this halts.
  [[nodiscard]] bool restore(const SnapshotMeta& meta);

  // This node's own state is durable: the protocol may cut its log, when this does no harm to who is being
  // sent one.
  void durable(Env& env, SnapshotMeta meta);

  struct Sent {  // since the start
    std::uint64_t begun = 0;
    std::uint64_t delivered = 0;
    std::uint64_t at_once = 0;  // the sum of how many were under way when each began
    std::uint64_t most_at_once = 0;
  };
  [[nodiscard]] const Sent& sent() const { return sent_; }

  [[nodiscard]] bool idle() const {
    return senders_.empty() && refused_offers_.empty() && !receiver_.active();
  }

 private:
  // A protocol tries again as soon as it hears how that ended, and each try pins a state and sends a chunk of
  // it, which is in the way of what the node has coming in: so it hears a while later.
  struct RefusedOffer {
    replicated_log::SnapshotDelivered told_then;
    Instant until;
  };
  void refuse_offer(const Env& env, const replicated_log::SnapshotDelivered& delivered);
  void offer_log_cut(Env& env);

  Common& common_;
  Runner& runner_;
  Index started_at_ = common_.state.applied().index;  // of the durable state that this process found
  std::unique_ptr<models::Model> hollow_ = make_hollow_model();  // of what a witness is sent
  std::map<NodeId, SnapshotSender> senders_;
  std::map<NodeId, RefusedOffer> refused_offers_;
  std::vector<replicated_log::SendSnapshot> wanted_;          // asked for while the state was not settled
  std::vector<replicated_log::SnapshotDelivered> abandoned_;  // to be told at the next pump
  std::uint64_t next_transfer_ = 1;
  Sent sent_;
  SnapshotReceiver receiver_;

  std::optional<SnapshotMeta> available_;  // durable, and not told the protocol while a state is being sent
  int held_back_ = 0;                      // how many flushes ago that began
  bool delivered_ = false;                 // a snapshot, since the log was cut
};

}  // namespace quorate::replica
