// One party to one transaction, run by a protocol of src/protocols/commit. A group's log takes the place of
// the disk: whoever carries a message of the party has first put its records() there. A party keeps nothing
// else, so any node can make it again from these records, as after a crash.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "core/atomic_commit.h"
#include "etcd/shard/messages.h"

namespace quorate::shard {

class Party {
 public:
  static Party coordinator(const atomic_commit::Factory& make, Records records = {});
  static Party participant(const atomic_commit::Factory& make, Records records = {});

  // The coordinator. Shares are counted from 0.
  void begin(const std::vector<Bytes>& works);
  void hear_share(std::size_t share, Bytes message);
  void lose_patience();  // all its time-outs pass
  [[nodiscard]] Bytes message_to_share(std::size_t share) const;
  [[nodiscard]] bool commits() const { return commits_; }

  // A participant.
  void hear_coordinator(Bytes message);
  [[nodiscard]] const std::optional<atomic_commit::AskVote>& asked() const { return asked_; }
  void vote(bool yes);
  [[nodiscard]] Bytes message_to_coordinator() const;
  [[nodiscard]] const std::optional<atomic_commit::Outcome>& outcome() const { return outcome_; }

  [[nodiscard]] const Records& records() const { return records_; }

 private:
  Party(const atomic_commit::Factory& make, NodeId self, Records records);
  void step(atomic_commit::Protocol::In input);
  void carry_out();
  [[nodiscard]] Bytes message_to(NodeId node) const;

  Rng rng_{1};
  Instant now_{};
  Records records_;
  std::unique_ptr<atomic_commit::Protocol> protocol_;
  std::map<NodeId, Bytes> messages_;  // the latest to each
  std::optional<TimerId> timer_;
  std::optional<atomic_commit::AskVote> asked_;
  std::optional<atomic_commit::Outcome> outcome_;
  bool commits_ = false;
};

}  // namespace quorate::shard
