#include "replog/pbft/notary.h"

#include <algorithm>
#include <set>
#include <utility>

namespace quorate::pbft {

using byzantine::digest_unsigned;
using byzantine::Purpose;

namespace {

Digest mark_of(Index index, const Digest& history) {
  return digest_of(codec::encode(Proof{index, history, {}}));
}

}  // namespace

Digest digest_of(const Run& run) { return digest_of(codec::encode(run)); }

Run run_of(const PrePrepare& proposed) {
  Run run{proposed.view, proposed.first, {}};
  for (const Bytes& value : proposed.values) run.values.push_back(digest_of(value));
  return run;
}

Notary::Notary(NodeId self, std::vector<NodeId> replicas, std::shared_ptr<const Keyring> keys, Log log)
    : byzantine::Notary(self, std::move(replicas), std::move(keys), std::move(log.domain), log.begins),
      window_(log.window) {}

NodeId Notary::primary(Epoch view) const {
  return replicas().empty() || view.none() ? NodeId() : replicas()[view.prev().value % replicas().size()];
}

void Notary::sign(ViewChange& change) const {
  change.signature = sign(Purpose::view_change, digest_unsigned(change));
}
void Notary::sign(NewView& view) const { view.signature = sign(Purpose::new_view, digest_unsigned(view)); }
Bytes Notary::vote(const Digest& run) const { return sign(Purpose::order, run); }
Bytes Notary::sign_checkpoint(Index index, const Digest& history) const {
  return sign(Purpose::checkpoint, mark_of(index, history));
}

bool Notary::voted(NodeId node, const Digest& run, const Bytes& vote) const {
  return signed_by(node, Purpose::order, run, vote);
}
bool Notary::genuine(NodeId node, const Checkpoint& checkpoint) const {
  return signed_by(node, Purpose::checkpoint, mark_of(checkpoint.index, checkpoint.history),
                   checkpoint.signature);
}
bool Notary::proves(const Certificate& prepared) const {
  return !prepared.run.values.empty() &&
         signed_by(quorum(), prepared.votes, Purpose::order, digest_of(prepared.run));
}
bool Notary::proves(const Proof& stable) const {
  if (stable.index == begins()) return stable.history.empty() && stable.signatures.empty();
  return stable.index > begins() &&
         signed_by(quorum(), stable.signatures, Purpose::checkpoint, mark_of(stable.index, stable.history));
}

// It can not have accepted anything beyond its watermarks, nor prepared anything in a view that is to come.
bool Notary::valid(const ViewChange& change) const {
  const Index low = change.stable.index;
  return std::ranges::all_of(change.prepared,
                             [&](const Certificate& each) {
                               const Run& run = each.run;
                               return !run.values.empty() && run.view < change.view && !run.first.none() &&
                                      run.values.size() <= window_ && run.last() > low &&
                                      run.first <= run.last() && run.last() <= low + window_;
                             }) &&
         change.prepared.size() <= window_ &&
         signed_by(change.node, Purpose::view_change, digest_unsigned(change), change.signature) &&
         proves(change.stable) &&
         std::ranges::all_of(change.prepared, [this](const Certificate& each) { return proves(each); });
}

bool Notary::valid(const NewView& view) const {
  if (!signed_by(primary(view.view), Purpose::new_view, digest_unsigned(view), view.signature)) return false;
  std::set<NodeId> senders;
  for (const ViewChange& change : view.changes) {
    if (change.view != view.view || !senders.insert(change.node).second || !valid(change)) return false;
  }
  return senders.size() >= quorum();
}

}  // namespace quorate::pbft
