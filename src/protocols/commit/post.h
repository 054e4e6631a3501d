// What a node sends: to others through its host, to itself at once. Either waits for the disk where it must.
#pragma once

#include <deque>
#include <utility>
#include <vector>

#include "core/effects.h"

namespace quorate::commit {

template <class Message>
class Post {
 public:
  explicit Post(NodeId self) : self_(self) {}

  template <class Out>
  void send(NodeId to, const Message& message, Out& out, Ticket after = {}) {
    if (to == self_) {
      to_self_.emplace_back(after, message);
    } else {
      out.send(to, message, after);
    }
  }
  template <class Out>
  void send(const std::vector<NodeId>& nodes, const Message& message, Out& out, Ticket after = {}) {
    for (const NodeId node : nodes) send(node, message, out, after);
  }

  void persisted(Ticket upto) { durable_ = upto; }

  // Hands over what is due to this node, and what comes of that.
  template <class Take>
  void deliver(Take&& take) {
    for (std::size_t at = 0; at < to_self_.size();) {
      if (to_self_[at].first > durable_) {
        ++at;
        continue;
      }
      const Message message = std::move(to_self_[at].second);
      to_self_.erase(to_self_.begin() + static_cast<std::ptrdiff_t>(at));
      take(message);
      at = 0;
    }
  }

 private:
  NodeId self_;
  Ticket durable_;
  std::deque<std::pair<Ticket, Message>> to_self_;
};

}  // namespace quorate::commit
