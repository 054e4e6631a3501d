// A node whose log was damaged comes back without what it had acknowledged. Let P be the latest epoch that it
// had accepted. The storage proves that this record is whole, or this is not tried. So the node
//   (1) accepts epoch P + 1, of no leader: what leaders of epochs up to P still say to it is void;
//   (2) keeps a mark, `lost` = P, durable in the very write that lets the damaged log go;
//   (3) gives no promise that counts, and does not lead, until its durable currentEpoch is later than P.
//
// Why this is safe. Let an entry be committed in epoch u, counting this node before the damage: u <= P. Let e
// be the first later epoch whose leader lacks it. This leader had promises of a quorum, and a history at
// least as recent as each of theirs. That quorum meets the one that committed the entry; say only in this
// node. Its promise counted, so by (3) its currentEpoch was some w with P < w < e by then: it had the whole
// history with which the leader of w began. That leader had the entry (e is the first that lacks it), and so
// have all in between. The leader of e took its history from one whose currentEpoch is w or later, and before
// e: it has the entry, too. Promises: it gave none behind P before (1).
//
// An acknowledgement in a later epoch implies (3): a node that lacks something never helps to commit. If a
// quorum has lost entries there is no leader any more. Then the nodes wait, and say so.
#include "core/codec.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

std::expected<std::vector<Write>, std::string> rejoin(NodeId self, const std::map<RecordKey, Bytes>& records,
                                                      const std::optional<SnapshotMeta>& state) {
  const auto record = records.find(accepted_epoch_key);
  if (record == records.end()) return std::unexpected("no epoch is recorded that it accepted");
  const auto accepted = codec::decode<AcceptedEpoch>(record->second);
  if (!accepted) return std::unexpected("the recorded epoch that it accepted can not be decoded");
  std::vector<Write> writes{
      PutRecord{accepted_epoch_key, codec::encode(AcceptedEpoch{accepted->epoch.next(), NodeId(), true})},
      PutRecord{lost_key, codec::encode(Lost{accepted->epoch})}};
  std::optional<Membership> members;
  const bool stateless = state && state->index.none();
  if (const auto initial = records.find(initial_key); initial != records.end() && !stateless) {
    if (auto decoded = codec::decode<Membership>(initial->second)) members = std::move(*decoded);
    writes.emplace_back(PutRecord{initial_key, initial->second});
  }
  if (state) members = state->membership;
  if (stateless) writes.emplace_back(PutRecord{initial_key, codec::encode(*members)});
  if (state && !stateless) writes.emplace_back(SnapshotTaken{*state});
  if (!members || (state && members->voters().empty()))
    return std::unexpected("it is not recorded who the members are");
  const auto others = [self](NodeId id) { return id == self ? -1 : 1; };
  if (quorum::tally(*members, others) != quorum::Tally::won)
    return std::unexpected("without this node there is no quorum that could bring it what it lost");
  return writes;
}

// Rule (3). That the mark goes need not be durable: whoever finds it again abstains a little longer.
void Zab::regain(Context& c) {
  if (!lost_ || current_epoch_ <= *lost_ || current_ticket_ > settled_) return;
  lost_.reset();
  (void)c.out.persist({PutRecord{lost_key, {}}});
  c.out.emit(replicated_log::Rejoining{true});
}

}  // namespace quorate::zab
