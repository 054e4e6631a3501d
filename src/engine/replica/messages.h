// What replicas of one keyspace send each other beside the protocol's own messages, and what they put into
// the log. A frame is an encoded Frame.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/entry.h"
#include "core/ids.h"
#include "replica/far/messages.h"
#include "replica/generation.h"

namespace quorate::replica {

// Names a command for good: the node that took it from a client, that node's incarnation, and a number.
// A command that reaches the log twice (a retry, a duplicated message) is executed once.
struct RequestId {
  NodeId origin;
  std::uint64_t incarnation = 0;
  std::uint64_t number = 0;
  friend auto operator<=>(const RequestId&, const RequestId&) = default;
};
BOOST_DESCRIBE_STRUCT(RequestId, (), (origin, incarnation, number))

struct Command {
  RequestId id;
  std::uint64_t settled = 0;  // every number of this incarnation up to this has its outcome: forget them
  Bytes body;                 // the model's
  std::uint64_t after = 0;    // not before this number of the same node is executed or settled; 0: whenever
};
BOOST_DESCRIBE_STRUCT(Command, (), (id, settled, body, after))

struct CommandBatch {  // the payload of one log entry
  std::vector<Command> commands;
  // Where there is one, the last command is a Succession (generation.h), and this node is to lead first.
  NodeId successor = {};
};
BOOST_DESCRIBE_STRUCT(CommandBatch, (), (commands, successor))

struct ProtocolFrame {
  Bytes message;
  std::uint64_t generation = 0;  // messages of another one mean nothing
};

struct Forward {  // please propose these; their outcome is seen in the log
  std::vector<Command> commands;
  bool succession = false;  // the one command is a Succession
};

struct ForwardRefused {  // not here; `leader` may know better
  std::vector<RequestId> ids;
  NodeId leader;
  bool busy = false;
};

struct ForwardReconfigure {
  std::uint64_t id = 0;
  std::vector<Member> members;
  std::uint64_t incarnation = 0;  // of the asking node, whose ids begin anew with each
  std::vector<Member> base = {};  // whom they were chosen to replace; empty: whoever there is
  bool unchecked = false;         // though too few of the new voters may answer
  bool final = false;             // the asker takes a refusal to mean that the change never happens
};
struct ForwardTransfer {
  std::uint64_t id = 0;
  NodeId to;
  std::uint64_t incarnation = 0;
};
// To either of the two: accepted by the leader, or not. What was accepted and comes to nothing is answered a
// second time.
struct ForwardAnswer {
  std::uint64_t id = 0;
  bool accepted = false;
  std::uint8_t refusal = 0;  // replicated_log::Refusal where not accepted
  NodeId leader;
  std::uint64_t incarnation = 0;  // as it was asked
  bool ended = false;             // not an answer to the request, but the end of it: nothing else follows
};

// Snapshot transfer: the sender pins a state and sends it in chunks, each acknowledged; the receiver asks on
// from where it is, so a lost chunk or a broken connection costs that chunk only.
struct SnapshotRow {
  std::uint8_t table = 0;
  Bytes key;
  Bytes value;
};
struct SnapshotChunk {
  std::uint64_t transfer = 0;  // names the pinned state at its sender
  Epoch epoch;                 // the protocol's, from SendSnapshot
  SnapshotMeta meta;
  std::uint64_t number = 0;  // 0, 1, 2, ...
  std::vector<SnapshotRow> rows;
  bool last = false;
  std::uint32_t format = 0;      // of the model's state; 0: not told
  std::uint64_t generation = 0;  // of the state
  Epoch known_epoch = {};        // to the protocol of that generation, when the state was pinned
};
struct SnapshotAck {
  std::uint64_t transfer = 0;
  std::uint64_t next = 0;  // the chunk wanted next
  bool done = false;       // all there and durable
  bool refused = false;    // not wanted (any more)
};

// The states of all replicas are compared at an index: the leader asks, each tells the digest it had there.
struct DigestAsk {
  Index index;
};
struct DigestTold {
  Index index;
  Bytes digest;
  std::uint32_t format = 0;  // the model's; digests of another one are not comparable
};

// Who hears of a later generation than its own asks whoever told it for the rest of the entries of its own,
// and goes on from there as the others did. Where they are kept no more, it is brought a whole state.
struct GenerationBegun {
  std::uint64_t generation = 0;
};
struct AskRest {
  std::uint64_t generation = 0;  // the asker's
  Index from;                    // what it has is in front of this; none: it wants a whole state
};
struct Rest {
  std::uint64_t generation = 0;
  std::vector<Entry> entries;  // committed
  bool last = false;           // of the generation
};

// Among members that may lie (bft/).
struct Standing {
  std::uint64_t runs = 0;     // the generation of the sender's protocol
  std::uint64_t reached = 0;  // that of its state
  bool byzantine = true;      // its protocol is
  Index applied = {};
};
struct AskOffer {
  std::uint64_t attempt = 0;  // each is answered with one state, however often it is asked
  Index least;
  bool current = false;  // the state as it is, not that of the latest checkpoint
  bool send = false;     // its rows, as SnapshotChunks
  bool charter = false;  // and a Charter
};
struct Offer {
  std::uint64_t attempt = 0;
  Index index;
  std::string fingerprint;
  std::uint64_t bytes = 0;
  friend bool operator==(const Offer&, const Offer&) = default;
};

struct Charter {  // all that it takes to vote in the generation that the sender runs
  Generation generation;
  Membership members;
  friend bool operator==(const Charter&, const Charter&) = default;
};
struct AskRenewal {  // its sender has forgotten its votes (bft/renewal.h)
  std::uint64_t incarnation = 0;
  std::optional<std::uint64_t> ends = {};  // it can vote once this generation is over; none: it does not know
};
struct Present {  // no later generation had begun when that incarnation first asked
  std::uint64_t incarnation = 0;
  std::uint64_t generation = 0;
};

// Of the verifiable log. The answer comes once the member's own tree has that size.
struct AskSignature {
  std::uint64_t size = 0;
};
struct SignatureTold {
  std::uint64_t size = 0;
  std::string signature;  // of the checkpoint
};

using Frame = std::variant<ProtocolFrame, Forward, ForwardRefused, ForwardReconfigure, ForwardTransfer,
                           ForwardAnswer, SnapshotChunk, SnapshotAck, DigestAsk, DigestTold, GenerationBegun,
                           AskRest, Rest, Standing, AskOffer, Offer, AskSignature, SignatureTold, Charter,
                           AskRenewal, Present, Sounding, Ballast, Vouch, Packed>;

BOOST_DESCRIBE_STRUCT(ProtocolFrame, (), (message, generation))
BOOST_DESCRIBE_STRUCT(Forward, (), (commands, succession))
BOOST_DESCRIBE_STRUCT(ForwardRefused, (), (ids, leader, busy))
BOOST_DESCRIBE_STRUCT(ForwardReconfigure, (), (id, members, incarnation, base, unchecked, final))
BOOST_DESCRIBE_STRUCT(ForwardTransfer, (), (id, to, incarnation))
BOOST_DESCRIBE_STRUCT(ForwardAnswer, (), (id, accepted, refusal, leader, incarnation, ended))
BOOST_DESCRIBE_STRUCT(SnapshotRow, (), (table, key, value))
BOOST_DESCRIBE_STRUCT(SnapshotChunk, (),
                      (transfer, epoch, meta, number, rows, last, format, generation, known_epoch))
BOOST_DESCRIBE_STRUCT(SnapshotAck, (), (transfer, next, done, refused))
BOOST_DESCRIBE_STRUCT(DigestAsk, (), (index))
BOOST_DESCRIBE_STRUCT(DigestTold, (), (index, digest, format))
BOOST_DESCRIBE_STRUCT(GenerationBegun, (), (generation))
BOOST_DESCRIBE_STRUCT(AskRest, (), (generation, from))
BOOST_DESCRIBE_STRUCT(Rest, (), (generation, entries, last))
BOOST_DESCRIBE_STRUCT(Standing, (), (runs, reached, byzantine, applied))
BOOST_DESCRIBE_STRUCT(AskOffer, (), (attempt, least, current, send, charter))
BOOST_DESCRIBE_STRUCT(Offer, (), (attempt, index, fingerprint, bytes))
BOOST_DESCRIBE_STRUCT(Charter, (), (generation, members))
BOOST_DESCRIBE_STRUCT(AskRenewal, (), (incarnation, ends))
BOOST_DESCRIBE_STRUCT(Present, (), (incarnation, generation))
BOOST_DESCRIBE_STRUCT(AskSignature, (), (size))
BOOST_DESCRIBE_STRUCT(SignatureTold, (), (size, signature))

}  // namespace quorate::replica
