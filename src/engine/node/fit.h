// What linked nodes must agree on: which keyspaces there are, and with which protocol and model. They compare
// it at each connection. What does not fit is refused in a line that names both sides. What changes while
// they run, all must be able to follow.
#pragma once

#include <expected>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "net/frame.h"
#include "node/keyspace.h"
#include "node/seating.h"
#include "node/tap.h"

namespace quorate::node {

class Fit {
 public:
  Fit(NodeId self, const Keyspaces& keyspaces, const Lanes& lanes, Tap& tap)
      : self_(self), keyspaces_(&keyspaces), lanes_(&lanes), tap_(&tap) {}

  void seat_by(const Seating* seating) { seating_ = seating; }
  void has_protocols_of(const KeyspaceConfig& keyspace);
  void has_alone(net::HostedKeyspace keyspace) { alone_.push_back(std::move(keyspace)); }  // see stateful.h
  [[nodiscard]] const std::vector<std::string>& protocols() const { return protocols_; }

  // The handshake: what this node carries, what it has against a peer that carries `theirs`, and that the two
  // are connected.
  [[nodiscard]] net::Hosted hosted() const;
  [[nodiscard]] std::optional<std::string> misfit(NodeId peer, const net::Hosted& theirs) const;
  void met(NodeId peer, const net::Hosted& theirs);

  // Whether the release of each member has it. Else who lacks it, or is not known to have it.
  [[nodiscard]] std::expected<void, std::string> all_able(const Keyspace& keyspace,
                                                          const std::string& ability) const;
  [[nodiscard]] std::expected<void, std::string> all_run(const Keyspace& keyspace,
                                                         const std::string& protocol) const;

 private:
  NodeId self_;
  const Keyspaces* keyspaces_;
  const Lanes* lanes_;
  Tap* tap_;
  const Seating* seating_ = nullptr;
  std::vector<std::string> protocols_;       // that this program has
  std::map<NodeId, net::Hosted> hosted_by_;  // as last told
  std::vector<net::HostedKeyspace> alone_;
};

// For such lines.
[[nodiscard]] std::string in_quotes(const std::vector<std::string>& names);
[[nodiscard]] std::vector<std::string> without(const std::vector<std::string>& names,
                                               const std::vector<std::string>& others);
[[nodiscard]] bool differ(const std::string& a, const std::string& b);  // an empty name fits any other

}  // namespace quorate::node
