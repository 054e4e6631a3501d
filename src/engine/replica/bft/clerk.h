// Has the signatures of a Byzantine protocol's messages checked on another thread. The protocol says which
// ones it would check (byzantine_log::Foresight). The frame waits until their verdicts are known, and later
// frames of its sender wait behind it. The protocol then asks its keyring as ever, and is answered at once.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <vector>

#include "replica/common.h"

namespace quorate::replica {

class Clerk {
 public:
  using Deliver = std::function<void(Env& env, NodeId from, const Bytes& frame)>;
  Clerk(Common& common, Deliver deliver);

  [[nodiscard]] Signing signing() const;  // for the protocols
  // False: the caller takes the frame now. Else it is delivered later, or lost if too much waits.
  [[nodiscard]] bool holds(NodeId from, const Bytes& frame);
  void turn_ended() { checked_here_ = 0; }

 private:
  class Verdicts;
  struct Line {  // of one sender, while a job runs for its first frames
    std::deque<Bytes> frames;
    std::size_t bytes = 0;
  };
  using Claims = std::vector<byzantine_log::Claim>;

  [[nodiscard]] Claims claims_of(NodeId from, const Bytes& frame) const;
  [[nodiscard]] bool hand_over(NodeId from, Claims claims, std::size_t frames);  // false: no job runs
  void release(Env& env, NodeId from, std::size_t frames);

  Common& common_;
  Deliver deliver_;
  std::shared_ptr<Verdicts> verdicts_;
  std::shared_ptr<byzantine_log::Foresight> foresight_ = std::make_shared<byzantine_log::Foresight>();
  std::map<NodeId, Line> lines_;
  std::size_t checked_here_ = 0;  // in this turn
};

}  // namespace quorate::replica
