// The family of dissemination: what one node says reaches all, sooner or later, and all know who is there.
// Epidemics and SWIM speak this.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/effects.h"
#include "core/entry.h"
#include "core/protocol.h"

namespace quorate::dissemination {

// Of two values of a key the one with the greater stamp wins, everywhere.
struct Stamp {
  std::uint64_t count = 0;  // above all that its node had seen
  NodeId node;
  friend auto operator<=>(const Stamp&, const Stamp&) = default;
};
BOOST_DESCRIBE_STRUCT(Stamp, (), (count, node))

// Requests.
struct Publish {
  Bytes key;
  Bytes value;
  bool erase = false;
};
struct Leave {};  // this node goes, and says so
struct Meet {     // the host has learnt of this node, and the protocol may not have
  NodeId node;
};
using Request = std::variant<Publish, Leave, Meet>;

// Events.
struct Delivered {  // also at the node that published it
  Bytes key;
  Bytes value;
  bool erased = false;
  Stamp stamp;
};
enum class Standing : std::uint8_t { alive, suspect, dead, left };
struct PeerState {  // what this node thinks of another one
  NodeId node;
  Standing standing = Standing::alive;
  std::uint64_t incarnation = 0;
  Bytes state;  // what that one tells of itself
};
using Event = std::variant<Delivered, PeerState>;

BOOST_DESCRIBE_STRUCT(Publish, (), (key, value, erase))
BOOST_DESCRIBE_STRUCT(Leave, (), ())
BOOST_DESCRIBE_STRUCT(Meet, (), (node))
BOOST_DESCRIBE_STRUCT(Delivered, (), (key, value, erased, stamp))
BOOST_DESCRIBE_STRUCT(PeerState, (), (node, standing, incarnation, state))

struct Settings {
  NodeId self;
  std::vector<NodeId> members;                      // known at first, sorted
  Duration round_trip = 10ms;                       // expected between members; intervals derive from it
  std::map<std::string, std::string> options = {};  // the protocol's own, by name
  std::function<bool(NodeId)> admits = {};          // if given, nothing is kept or told of any other node
};

using Protocol = Driver<Request, Event>;
using Factory = std::function<std::unique_ptr<Protocol>(const Settings&, Recovered)>;

}  // namespace quorate::dissemination
