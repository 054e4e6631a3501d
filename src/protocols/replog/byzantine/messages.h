// What replicas say to each other, whatever orders their log: clients' requests, and states. The sender's id
// travels with the link, which proves it; what must convince others, too, is signed.
#pragma once

#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/entry.h"
#include "core/ids.h"
#include "replog/byzantine/clients.h"

namespace quorate::byzantine {

using Digest = std::string;

struct Signature {
  NodeId node;
  Bytes signature;
  friend bool operator==(const Signature&, const Signature&) = default;
};
BOOST_DESCRIBE_STRUCT(Signature, (), (node, signature))

// A client is a member, on behalf of its host; it counts its requests from 1 in each of its lives.
struct Request {
  static constexpr const char* name = "Request";
  RequestId id;
  EntryKind kind = EntryKind::payload;
  bool checkpoint = false;  // the state behind it is wanted
  Bytes payload;
  Bytes signature;
  friend bool operator==(const Request&, const Request&) = default;
};
BOOST_DESCRIBE_STRUCT(Request, (), (id, kind, checkpoint, payload, signature))

// All that a replica must know at an index to go on from there. `state` is the digest of its host's state.
struct Foundation {
  Index index;
  Epoch epoch;
  Digest history;  // of all that was executed
  Clients clients;
  Membership membership;
  Bytes state;
};
BOOST_DESCRIBE_STRUCT(Foundation, (), (index, epoch, history, clients, membership, state))
struct Testimony {  // the sender came to this
  static constexpr const char* name = "Testimony";
  Index index;
  Digest foundation;
  Bytes signature;
};
BOOST_DESCRIBE_STRUCT(Testimony, (), (index, foundation, signature))
struct Founded {  // f + 1 came to this, so one of them is honest
  static constexpr const char* name = "Founded";
  Foundation foundation;
  std::vector<Signature> signatures;
  bool needed = false;  // what the receiver lacks in front of it is gone here
};
BOOST_DESCRIBE_STRUCT(Founded, (), (foundation, signatures, needed))
struct AskState {
  static constexpr const char* name = "AskState";
  Index index;
};
BOOST_DESCRIBE_STRUCT(AskState, (), (index))

using Common = std::variant<Request, Testimony, Founded, AskState>;

template <class M>
inline constexpr bool is_common = std::is_constructible_v<Common, M> && !std::is_same_v<M, Common>;

}  // namespace quorate::byzantine
