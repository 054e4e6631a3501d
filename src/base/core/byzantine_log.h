// The family of replicated logs whose nodes may lie. Hosts speak with them as with any replicated log
// (replicated_log.h). But no node is believed alone: so all keep their state at the same places, for those
// who lack it, and compare what they have signed.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/keyring.h"
#include "core/replicated_log.h"

namespace quorate::byzantine_log {

using replicated_log::Halt;
using replicated_log::LeaderChanged;
using replicated_log::MembershipChanged;
using replicated_log::Propose;
using replicated_log::ReadBarrier;
using replicated_log::ReadMode;
using replicated_log::ReadReady;
using replicated_log::Reconfigure;
using replicated_log::Refusal;
using replicated_log::Refused;
using replicated_log::Request;
using replicated_log::Restore;
using replicated_log::SnapshotAvailable;
using replicated_log::SnapshotDelivered;
using replicated_log::SnapshotReceived;
using replicated_log::TransferLeadership;

struct Committed {  // to be applied, in order, each index once
  std::vector<Entry> entries;
  // The state right behind them is to be kept for others, and is told by a SnapshotAvailable of its index.
  bool checkpoint = false;
};

struct SendSnapshot {  // bring `to` the state kept at `index`; the host answers with SnapshotDelivered
  NodeId to;
  Epoch epoch;  // passed to the receiver in SnapshotReceived
  Index index;
};

using Event = std::variant<Committed, ReadReady, Refused, LeaderChanged, MembershipChanged, SendSnapshot,
                           Restore, Halt>;

BOOST_DESCRIBE_STRUCT(Committed, (), (entries, checkpoint))
BOOST_DESCRIBE_STRUCT(SendSnapshot, (), (to, epoch, index))

// Part of the reason of a Halt, where the host's state is to blame.
inline constexpr std::string_view state_differs = "differs from that of most members";

struct Claim {  // the arguments of Keyring::verify
  NodeId by;
  Bytes text;
  Bytes signature;
};
// The signatures that a replica would check if it got this message now. It is a hint, and changes nothing.
using Foresight = std::function<std::vector<Claim>(NodeId from, const Bytes& message)>;

struct Settings : replicated_log::Settings {
  std::shared_ptr<const Keyring> keys;         // the members' public ones, and its own
  Bytes domain;                                // its signatures are good for this keyspace alone
  std::map<std::string, std::string> options;  // the protocol's own, by name
  // A request is ordered only if this holds of its signer and its payload. None: any is.
  bool (*valid)(NodeId signer, const Bytes& payload) = nullptr;
  // The host fetches and checks states itself. A SendSnapshot to this node asks for one. The host answers
  // with a SnapshotReceived of that index once its own durable state is at least that far.
  bool host_fetches_states = false;
  // Such a host does not have the state that the log begins with yet. The replica executes nothing until
  // then.
  bool bare = false;
  std::shared_ptr<Foresight> foresight = {};  // the replica fills it in; good for as long as that lives
};

using Protocol = Driver<Request, Event>;
using Factory = std::function<std::unique_ptr<Protocol>(const Settings&, Recovered)>;

}  // namespace quorate::byzantine_log
