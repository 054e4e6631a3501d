#include "replog/hotstuff/notary.h"

#include <utility>

namespace quorate::hotstuff {

using byzantine::Purpose;

namespace {

Digest name_of(Epoch view, const Digest& block) {
  return digest_of(codec::encode(Certificate{view, block, {}}));
}

}  // namespace

Notary::Notary(NodeId self, std::vector<NodeId> replicas, std::shared_ptr<const Keyring> keys, Log log)
    : byzantine::Notary(self, std::move(replicas), std::move(keys), log.domain, log.begins),
      log_(std::move(log)) {}

NodeId Notary::leader(Epoch view) const {
  if (replicas().empty() || view.none()) return {};
  return replicas()[view.prev().value / log_.turn % replicas().size()];
}
Epoch Notary::turn_of(Epoch view) const { return Epoch(view.prev().value / log_.turn * log_.turn + 1); }
Epoch Notary::turn_after(Epoch view) const { return turn_of(view) + log_.turn; }

Bytes Notary::vote(Epoch view, const Digest& block) const {
  return sign(Purpose::order, name_of(view, block));
}
Bytes Notary::want(Epoch view) const { return sign(Purpose::new_view, name_of(view, {})); }

bool Notary::voted(NodeId node, const Vote& vote) const {
  return signed_by(node, Purpose::order, name_of(vote.view, vote.block), vote.signature);
}
bool Notary::wants(NodeId node, const NewView& wish) const {
  return signed_by(node, Purpose::new_view, name_of(wish.view, {}), wish.signature);
}

bool Notary::proves(const Certificate& certificate) const {
  if (certificate.block.empty()) return certificate == beginning();
  return certificate.view >= log_.first &&
         signed_by(quorum(), certificate.votes, Purpose::order, name_of(certificate.view, certificate.block));
}
bool Notary::proves(const Passage& passage) const {
  return signed_by(quorum(), passage.signatures, Purpose::new_view, name_of(passage.view, {}));
}

}  // namespace quorate::hotstuff
