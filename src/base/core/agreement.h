// The family of agreement protocols: one value, once. Basic Paxos, Chandra-Toueg and Ben-Or speak this.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/effects.h"
#include "core/entry.h"
#include "core/keyring.h"
#include "core/protocol.h"

namespace quorate::agreement {

struct Propose {  // this node wants `value`; the outcome may be another's
  Bytes value;
};
struct Learn {};  // find out what, if anything, was decided, without wanting a value
using Request = std::variant<Propose, Learn>;

struct Decided {  // emitted once per instance and start; the same value at every node
  Bytes value;
};
using Event = std::variant<Decided>;

BOOST_DESCRIBE_STRUCT(Propose, (), (value))
BOOST_DESCRIBE_STRUCT(Learn, (), ())
BOOST_DESCRIBE_STRUCT(Decided, (), (value))

struct Settings {
  NodeId self;
  std::vector<NodeId> members;  // sorted
  Duration round_trip = 10ms;   // expected between members; retries derive from it
  std::size_t faulty = 0;       // so many members may be, where a protocol must know; 0: as many as it bears
  std::map<std::string, std::string> options = {};  // the protocol's own, by name
  std::shared_ptr<const Keyring> keys = {};         // of protocols that sign
};

using Protocol = Driver<Request, Event>;
using Factory = std::function<std::unique_ptr<Protocol>(const Settings&, Recovered)>;

}  // namespace quorate::agreement
