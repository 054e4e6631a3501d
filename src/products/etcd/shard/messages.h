// What the sequencer and the shards are told and asked, and what they store (docs/design/shards.md). New
// alternatives and fields go at the end.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "etcd/model/etcd_model.h"
#include "etcd/model/tables.h"

namespace quorate::models::etcd {
BOOST_DESCRIBE_STRUCT(Position, (), (revision, sub))
BOOST_DESCRIBE_STRUCT(RangeCursor, (), (next, revision, taken, seen, done))
}  // namespace quorate::models::etcd

namespace quorate::shard {

namespace etcd = models::etcd;
using etcd::Error;
using etcd::Position;
using etcd::Result;

using ShardId = std::uint64_t;  // from 1; never used twice
using Revision = std::int64_t;
using LeaseId = std::int64_t;
using Records = std::map<std::string, Bytes>;  // of a party to the commit protocol (party.h)

struct Span {  // of keys
  std::string begin{};
  std::string end{};  // empty: there is none

  // What a request names. An empty range counts as its first key, so that some shard answers for it.
  static Span of(std::string_view key, std::string_view range_end) {
    if (range_end == std::string_view("\0", 1)) return {std::string(key), {}};
    return {std::string(key), range_end <= key ? std::string(key) + '\0' : std::string(range_end)};
  }
  [[nodiscard]] bool contains(std::string_view key) const {
    return key >= begin && (end.empty() || key < end);
  }
};
BOOST_DESCRIBE_STRUCT(Span, (), (begin, end))

// ---- Shards.

// Revisions that the sequencer has given to one shard. A shard takes its turns in order, each at most once.
struct Turn {
  Revision after = 0;  // the end of the shard's turn before this one
  Revision first = 0;
  Revision last = 0;
  Revision compacted = 0;         // the keyspace, at that time
  std::vector<LeaseId> leases{};  // those that were asked for and existed
};
struct Pass {};
struct Requests {
  std::vector<Bytes> commands{};  // of etcd's model, one for each revision; an empty one passes
};
struct Prepare {
  Bytes message{};  // of the commit protocol; its work is a Part
};
struct EndLease {
  LeaseId lease = 0;
  std::uint32_t sub = 0;
};
struct Work {
  Turn turn{};
  std::variant<Pass, Requests, Prepare, EndLease> job{};
};
struct Part {                         // of a transaction over several shards
  Bytes txn{};                        // a TxnRequest: each comparison, and each operation of any branch
  std::vector<std::uint32_t> subs{};  // with which each operation's events begin
};
struct Event {
  Position at{};
  bool deleted = false;
  std::string key{};
  std::string tail{};
  std::optional<std::string> prev{};
};

struct Deliver {              // the reply is about the last of the works
  std::vector<Work> works{};  // with `force`: each end of a lease up to there that the sequencer still has
  Revision force = 0;         // turns up to here that have not arrived are void
  Revision sweep = 0;         // history before this may go
};
struct Conclude {
  Turn turn{};
  Bytes message{};      // the decision
  std::string taken{};  // for each operation of the Part, 1 if it runs
};
struct Adopt {  // history for a shard that does not serve yet
  Position from{};
  Position to{};
  std::vector<Event> events{};
  Revision seal = 0;  // not 0: that was all up to this revision, and the shard serves
};
struct SweepOn {};
struct Diverge {
  NodeId member{};
  bool alarmed = false;  // the first group knows of it, so the shard forgets it
};
using ShardCommand = std::variant<Deliver, Conclude, Adopt, SweepOn, Diverge>;

struct AskStanding {};
struct AskPortion {  // of a range in the order of keys; gives a Portion
  Bytes range{};
  etcd::RangeCursor cursor{};
};
struct AskRange {  // gives a Result
  Bytes range{};
};
struct AskTxn {  // without writes; gives a Result
  Bytes txn{};
};
struct AskFindings {  // gives a Vote
  Bytes txn{};
};
struct AskHistory {  // gives a Page
  Span span{};
  Position from{};
  bool for_copy = false;    // also what a compaction has left, and no previous values
  Revision swept = 0;       // not 0: only a replica that has finished this compaction answers
  std::uint32_t asked = 1;  // so many shards at once: their pages are the shorter
};
struct AskOutcome {  // of a turn; gives what its command would have
  Revision first = 0;
  bool vote = false;
};
struct AskLeaseKeys {  // gives strings
  LeaseId lease = 0;   // 0: of all
};
struct AskHash {  // gives a Hashed
  std::string from{};
};
struct AskCuts {  // gives strings
  std::uint32_t parts = 2;
  bool by_load = false;
};
using Question = std::variant<AskStanding, AskPortion, AskRange, AskTxn, AskFindings, AskHistory, AskOutcome,
                              AskLeaseKeys, AskHash, AskCuts>;
struct Query {
  Revision at = 0;
  Revision need = 0;       // once the shard has closed this, it has all up to `at`
  Revision compacted = 0;  // the keyspace
  Question question{};
};

struct Standing {
  Revision closed = 0;  // nothing is written at or below it any more; 0: the shard does not serve yet
  Revision held = 0;    // by the transaction with this revision
  Revision compacted = 0;
  bool sweeping = false;
  std::int64_t keys = 0;
  std::int64_t bytes = 0;
  std::uint64_t writes = 0;
  Position copied{};
  NodeId diverged{};
  std::uint64_t divergences = 0;
};
enum class Status : std::uint8_t {
  done,
  waiting,    // for an earlier turn
  passed,     // the turn is over; AskOutcome tells what came of it
  voided,     // nothing came of the turn, and nothing will
  forgotten,  // this replica does not know what came of it
  compacted,
  malformed,
  // Never sent.
  gone,    // the shard was replaced
  silent,  // no answer in time
};
struct Reply {
  Status status = Status::done;
  Standing standing{};
  Bytes body{};
  bool doubt = false;  // not sent: the command may have been carried out
};

namespace finding {  // of one comparison at one shard
inline constexpr char holds = 1;
inline constexpr char has_keys = 2;
}  // namespace finding
struct Vote {
  Error error = Error::none;
  std::string findings{};
  Bytes message{};
};
struct Portion {
  Result result{};  // records alone
  etcd::RangeCursor cursor{};
};
struct Page {
  std::vector<Event> events{};
  Position next{};  // all before it are among them
};
struct Hashed {
  std::uint64_t sum = 0;
  std::string next{};  // empty: that was all
};

BOOST_DESCRIBE_STRUCT(Turn, (), (after, first, last, compacted, leases))
BOOST_DESCRIBE_STRUCT(Pass, (), ())
BOOST_DESCRIBE_STRUCT(Requests, (), (commands))
BOOST_DESCRIBE_STRUCT(Prepare, (), (message))
BOOST_DESCRIBE_STRUCT(EndLease, (), (lease, sub))
BOOST_DESCRIBE_STRUCT(Work, (), (turn, job))
BOOST_DESCRIBE_STRUCT(Part, (), (txn, subs))
BOOST_DESCRIBE_STRUCT(Event, (), (at, deleted, key, tail, prev))
BOOST_DESCRIBE_STRUCT(Deliver, (), (works, force, sweep))
BOOST_DESCRIBE_STRUCT(Conclude, (), (turn, message, taken))
BOOST_DESCRIBE_STRUCT(Adopt, (), (from, to, events, seal))
BOOST_DESCRIBE_STRUCT(SweepOn, (), ())
BOOST_DESCRIBE_STRUCT(Diverge, (), (member, alarmed))
BOOST_DESCRIBE_STRUCT(AskStanding, (), ())
BOOST_DESCRIBE_STRUCT(AskPortion, (), (range, cursor))
BOOST_DESCRIBE_STRUCT(AskRange, (), (range))
BOOST_DESCRIBE_STRUCT(AskTxn, (), (txn))
BOOST_DESCRIBE_STRUCT(AskFindings, (), (txn))
BOOST_DESCRIBE_STRUCT(AskHistory, (), (span, from, for_copy, swept, asked))
BOOST_DESCRIBE_STRUCT(AskOutcome, (), (first, vote))
BOOST_DESCRIBE_STRUCT(AskLeaseKeys, (), (lease))
BOOST_DESCRIBE_STRUCT(AskHash, (), (from))
BOOST_DESCRIBE_STRUCT(AskCuts, (), (parts, by_load))
BOOST_DESCRIBE_STRUCT(Query, (), (at, need, compacted, question))
BOOST_DESCRIBE_STRUCT(Standing, (),
                      (closed, held, compacted, sweeping, keys, bytes, writes, copied, diverged, divergences))
BOOST_DESCRIBE_STRUCT(Reply, (), (status, standing, body))
BOOST_DESCRIBE_STRUCT(Vote, (), (error, findings, message))
BOOST_DESCRIBE_STRUCT(Portion, (), (result, cursor))
BOOST_DESCRIBE_STRUCT(Page, (), (events, next))
BOOST_DESCRIBE_STRUCT(Hashed, (), (sum, next))

// ---- The sequencer.

struct Shard {  // its span never changes: a reshape replaces it
  ShardId id = 0;
  Span span{};
  Revision last = 0;     // of its latest turn
  bool by_hand = false;  // its first key was chosen by an operator
  bool replaced = false;
};
struct Reshape {
  std::vector<ShardId> sources{};  // none: the sequencer's own group has the keys
  std::vector<Shard> targets{};
  Revision floor = 0;     // the sources keep their history from here on
  Revision switched = 0;  // later turns go to the targets
  // The keys go home to the sequencer's own group, which is the one target. The sources serve until the end,
  // and get no turn for a write after the switch.
  bool home = false;
  Position copied{};   // there, as the sources count
  Position adopted{};  // the last event that was copied
  [[nodiscard]] ShardId number() const { return targets.front().id; }
};

struct Share {
  ShardId shard = 0;
  Turn turn{};
};
struct Decision {                    // to commit
  Records records{};                 // the coordinator's
  std::vector<std::string> taken{};  // for each share
  bool succeeded = false;
};
struct Foreign {  // a transaction's part in another keyspace
  std::uint64_t keyspace = 0;
  Revision revision = 0;
};
struct Pledge {  // this part does what `leader` decides
  Foreign leader{};
  std::optional<Decision> on_success{};
  std::optional<Decision> on_failure{};
};
struct Open {  // a transaction. One that the sequencer does not know is aborted, or over everywhere
  Revision revision = 0;
  std::vector<Share> shares{};
  std::string secret{};  // the same in all keyspaces that it has a part in
  std::optional<Decision> decision{};
  std::optional<Pledge> pledge{};
  std::vector<Foreign> followers{};
};

struct Tie {
  LeaseId lease = 0;
  std::string key{};
};
struct Want {
  ShardId shard = 0;
  std::uint32_t count = 1;
  std::vector<Tie> ties{};
};
struct Take {
  std::vector<Want> wants{};
  bool together = false;  // one revision for all of them, which opens a transaction
  std::string secret{};
};
struct Decide {
  Revision revision = 0;
  Decision decision{};
  std::vector<Foreign> followers{};
};
struct Bind {
  Revision revision = 0;
  Pledge pledge{};
};
struct Resolve {  // aborts it, unless it is decided or pledged
  Revision revision = 0;
  std::optional<std::string> secret{};  // where another keyspace asks
};
struct Follow {
  Revision revision = 0;
  std::string secret{};
  bool committed = false;
  bool succeeded = false;
};
struct Forget {
  Revision revision = 0;
};
struct Delivered {  // the shard has the ends of leases up to there
  ShardId shard = 0;
  Revision upto = 0;
};
struct BeginReshape {
  std::vector<ShardId> sources{};  // neighbours, in order
  std::vector<std::string> cuts{};
  bool by_hand = false;
  bool home = false;  // then the sources are all shards
};
struct StepReshape {
  enum class Step : std::uint8_t { switch_over, finish, cancel };
  ShardId number = 0;
  Step step = Step::switch_over;
};
struct Purge {};    // some of the keys that went to shards
struct BringHome {  // history, as with Adopt
  ShardId number = 0;
  Position from{};
  Position to{};
  std::vector<Event> events{};
};
struct KeepHistory {         // shards remove none while a snapshot is taken
  std::uint64_t reader = 0;  // that is still at work; 0: a new one, and the reply has its number
  bool done = false;
};
struct Hold {            // a place in the line of a keyspace without shards (own_keys.h)
  std::string secret{};  // a place that has it is used again
  Bytes message{};       // of the commit protocol: the place holds the keys, if it is the first
};
BOOST_DESCRIBE_STRUCT(Hold, (), (secret, message))
using RootCommand = std::variant<Take, Decide, Bind, Resolve, Follow, Forget, Delivered, BeginReshape,
                                 StepReshape, Purge, BringHome, KeepHistory, Hold>;
struct RootReply {
  std::vector<std::optional<Turn>> turns{};  // for each Want; none: there is no such shard any more
  std::optional<Open> open{};
  ShardId number = 0;  // of the reshape that has begun
  bool doubt = false;  // not sent: the command may have been carried out before
};

BOOST_DESCRIBE_STRUCT(Shard, (), (id, span, last, by_hand, replaced))
BOOST_DESCRIBE_STRUCT(Reshape, (), (sources, targets, floor, switched, home, copied, adopted))
BOOST_DESCRIBE_STRUCT(Share, (), (shard, turn))
BOOST_DESCRIBE_STRUCT(Decision, (), (records, taken, succeeded))
BOOST_DESCRIBE_STRUCT(Foreign, (), (keyspace, revision))
BOOST_DESCRIBE_STRUCT(Pledge, (), (leader, on_success, on_failure))
BOOST_DESCRIBE_STRUCT(Open, (), (revision, shares, secret, decision, pledge, followers))
BOOST_DESCRIBE_STRUCT(Tie, (), (lease, key))
BOOST_DESCRIBE_STRUCT(Want, (), (shard, count, ties))
BOOST_DESCRIBE_STRUCT(Take, (), (wants, together, secret))
BOOST_DESCRIBE_STRUCT(Decide, (), (revision, decision, followers))
BOOST_DESCRIBE_STRUCT(Bind, (), (revision, pledge))
BOOST_DESCRIBE_STRUCT(Resolve, (), (revision, secret))
BOOST_DESCRIBE_STRUCT(Follow, (), (revision, secret, committed, succeeded))
BOOST_DESCRIBE_STRUCT(Forget, (), (revision))
BOOST_DESCRIBE_STRUCT(Delivered, (), (shard, upto))
BOOST_DESCRIBE_STRUCT(BeginReshape, (), (sources, cuts, by_hand, home))
BOOST_DESCRIBE_STRUCT(StepReshape, (), (number, step))
BOOST_DESCRIBE_STRUCT(Purge, (), ())
BOOST_DESCRIBE_STRUCT(BringHome, (), (number, from, to, events))
BOOST_DESCRIBE_STRUCT(KeepHistory, (), (reader, done))
BOOST_DESCRIBE_STRUCT(RootReply, (), (turns, open, number))

}  // namespace quorate::shard
