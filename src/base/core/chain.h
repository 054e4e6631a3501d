// The family of chains: transactions in blocks, each of which names the one before it. What a node takes for
// the chain may change at its end; what is final does not. Proof of work, proof of stake and delegates speak
// this.
//
// A transaction spends a coin and creates another one. A coin is a name; those that begin with "genesis/" are
// there from the beginning. Of two transactions that spend one coin a chain holds one at most.
#pragma once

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
#include "core/keyring.h"
#include "core/protocol.h"

namespace quorate::chain {

struct Transaction {
  Bytes spends;
  Bytes creates;
  friend auto operator<=>(const Transaction&, const Transaction&) = default;
};
BOOST_DESCRIBE_STRUCT(Transaction, (), (spends, creates))

// Requests.
struct Submit {
  Transaction transaction;
};
struct Delegate {  // this node's stake votes for another one; where stake elects
  NodeId to;
};
using Request = std::variant<Submit, Delegate>;

// Events.
struct Extended {  // the chain has a new end
  std::uint64_t height = 0;
  Bytes id;  // of the block there
};
struct Reorganised {  // the chain's end was given up for another one that began behind `height`
  std::uint64_t height = 0;
  std::uint64_t undone = 0;  // blocks
};
struct Final {  // for good, as far as the protocol can tell; each height once, in order
  std::uint64_t height = 0;
  Bytes id;
  std::vector<Transaction> transactions;
};
struct Slashed {  // proven to have equivocated: its stake is gone
  NodeId node;
};
using Event = std::variant<Extended, Reorganised, Final, Slashed>;

BOOST_DESCRIBE_STRUCT(Submit, (), (transaction))
BOOST_DESCRIBE_STRUCT(Delegate, (), (to))
BOOST_DESCRIBE_STRUCT(Extended, (), (height, id))
BOOST_DESCRIBE_STRUCT(Reorganised, (), (height, undone))
BOOST_DESCRIBE_STRUCT(Final, (), (height, id, transactions))
BOOST_DESCRIBE_STRUCT(Slashed, (), (node))

struct Settings {
  NodeId self;
  std::vector<NodeId> members;             // sorted
  std::map<NodeId, std::uint64_t> stakes;  // or hash power; 1 where none is named
  Duration round_trip = 10ms;              // expected between members; intervals derive from it
  Instant genesis{};  // what this clock showed when the chain began, as well as the host knows
  std::shared_ptr<const Keyring> keys = {};         // of protocols that sign
  std::map<std::string, std::string> options = {};  // the protocol's own, by name
};

using Protocol = Driver<Request, Event>;
using Factory = std::function<std::unique_ptr<Protocol>(const Settings&, Recovered)>;

}  // namespace quorate::chain
