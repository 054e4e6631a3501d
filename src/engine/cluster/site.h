// What the parts of a node's pool have in common: its copy of the atlas, and its ways out.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "cluster/atlas.h"
#include "cluster/config.h"
#include "cluster/messages.h"
#include "node/node.h"

namespace quorate::cluster {

enum class Timer : std::uint8_t {
  tend = 1,
  settle,
  calls,
  founding,
  steward,
  lull,
  survey,
  router,
  first_of_pulse
};

struct Site {
  [[nodiscard]] NodeId self() const { return config.self; }
  [[nodiscard]] Instant now() const { return node.io().env().now; }
  [[nodiscard]] std::uint64_t random() const { return node.io().env().rng.next() | 1U; }
  // The pool's own, and longer where its nodes are far apart.
  [[nodiscard]] Duration timeout() const { return atlas.head().election_timeout + 2 * round_trip; }

  void send(NodeId to, Body body) const;
  void set_timer(Timer timer, Duration in) const;
  // Pool::settle() runs soon, and not from within a keyspace.
  void settle_soon();
  void say(node::Tap::Level level, const std::string& words) const { node.tap().say(level, words); }
  [[nodiscard]] std::string name_of(NodeId id) const;  // of a node, for people

  // The replica that this node has open; null if there is none.
  [[nodiscard]] node::Keyspace* replica(Serial serial) const;
  [[nodiscard]] node::Keyspace* replica_at(NodeId seat) const;
  [[nodiscard]] const KeyspaceRow* row_of(const node::Keyspace& keyspace) const;

  node::Node& node;
  const KeyspaceId id;  // of the pool's own group
  Config config;
  Atlas atlas{};                             // durable
  std::map<Serial, node::Keyspace*> open{};  // and not stopped or closing
  std::map<KeyspaceId, Serial> serials{};    // of those
  Listener* listener = nullptr;
  bool settles_soon = false;
  Duration round_trip{};  // to the farthest node, as the pulse has measured it; 0 unless the pool adapts
  bool has_news = false;  // for the listener, beside the atlas and the open replicas
};

}  // namespace quorate::cluster
