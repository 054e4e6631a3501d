// An acceptor whose log was damaged has forgotten what it accepted: "an acceptor must remember" (Paxos Made
// Simple §2.5). What it promised stands in its records, and those are all there, or this is not tried.
//
// So the node
//   (1) refuses all ballots up to a round T behind the last one it knew, whoever begins them;
//   (2) keeps a mark, durable in the very write that lets the damaged log go;
//   (3) promises nothing and does not propose until it has all that was decided up to what the leader of a
//       ballot behind T had taken over (Heartbeat::taken_over).
//
// Why this is safe. Its lost votes are in ballots below T, and no ballot up to T gets another vote of it. Let
// w be the ballot of the leader in (3). That one has the promises of a quorum, without this node; for it had
// promised nothing since the damage. Whatever was chosen in a ballot before w, counting this node's vote, was
// accepted by a quorum that meets this one, in another node; so the leader knew it, decided or as a vote, and
// it lies in a slot up to which (3) waits. Behind that slot nothing was chosen before w, nor ever will be. So
// when this node promises again, each lost vote that could matter is in a slot that it reports as decided.
// Another damaged node may be in either quorum: for its promise the same holds.
//
// Votes in later ballots it gives from the beginning: they rest on nothing that was lost. If a quorum for
// phase 1 has lost its votes nobody leads any more; then the nodes wait, and say so.
#include "core/codec.h"
#include "replog/multi_paxos/configuration.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/records.h"

namespace quorate::multi_paxos {

std::expected<std::vector<Write>, std::string> rejoin(NodeId self, const std::map<RecordKey, Bytes>& records,
                                                      const std::optional<SnapshotMeta>& state) {
  Ballot promised;
  Acceptor::Prefix prefix;
  if (const auto record = records.find(promised_key); record != records.end()) {
    const auto decoded = codec::decode<Ballot>(record->second);
    if (!decoded) return std::unexpected("the recovered promise can not be decoded");
    promised = *decoded;
  }
  if (const auto record = records.find(decided_key); record != records.end()) {
    const auto decoded = codec::decode<Acceptor::Prefix>(record->second);
    if (!decoded) return std::unexpected("the recovered end of what is decided can not be decoded");
    prefix = *decoded;
  }
  std::optional<Membership> members;
  const auto initial = records.find(initial_key);
  if (state) {
    members = state->membership;
  } else if (initial != records.end()) {
    if (auto decoded = codec::decode<Membership>(initial->second)) members = std::move(*decoded);
  }
  if (!members || !valid(*members)) return std::unexpected("it is not recorded who the members are");
  const auto voters = members->voters();
  const bool votes = std::ranges::binary_search(voters, self);
  const auto small = records.find(quorum_key);
  const std::uint64_t quorum =
      small == records.end() ? 0 : codec::decode<std::uint64_t>(small->second).value_or(1);
  if (votes && voters.size() - 1 < Quorums::of(voters.size(), quorum).phase1)
    return std::unexpected("without this node there is no quorum that could bring it what it lost");

  const Epoch refused = std::max(promised.round, prefix.round).next();
  std::vector<Write> writes{PutRecord{promised_key, codec::encode(Ballot{refused, NodeId()})},
                            PutRecord{lost_key, codec::encode(refused)}};
  if (quorum != 0) writes.emplace_back(PutRecord{quorum_key, codec::encode(quorum)});
  if (!state || state->index.none()) {
    writes.emplace_back(PutRecord{initial_key, codec::encode(*members)});
  } else {
    writes.emplace_back(SnapshotTaken{*state});
  }
  return writes;
}

// Rule (3). Of the first leader that tells; what a later one took over lies no further back.
void MultiPaxos::regain(Context& c) {
  if (!lost_ || !regained_at_) return;
  if (std::min(acceptor_.decided(), acceptor_.durable()) < *regained_at_) return;
  lost_ = false;
  promise_ticket_ = c.out.persist({PutRecord{lost_key, {}}});  // who finds it again abstains a little longer
  c.out.emit(replicated_log::Rejoining{true});
}

}  // namespace quorate::multi_paxos
