// Who leads, who votes for what, and which proofs convince (replog/byzantine/notary.h).
#pragma once

#include <memory>
#include <vector>

#include "replog/byzantine/notary.h"
#include "replog/hotstuff/messages.h"

namespace quorate::hotstuff {

using byzantine::digest_of;

class Notary : public byzantine::Notary {
 public:
  struct Log {
    Bytes domain;
    Index begins;            // behind this index
    Epoch first;             // view
    std::uint64_t turn = 1;  // so many views one replica leads, one after the other
  };
  Notary(NodeId self, std::vector<NodeId> replicas, std::shared_ptr<const Keyring> keys, Log log);

  [[nodiscard]] NodeId leader(Epoch view) const;
  [[nodiscard]] Epoch turn_of(Epoch view) const;     // its first view
  [[nodiscard]] Epoch turn_after(Epoch view) const;  // the first view of the next leader
  [[nodiscard]] Certificate beginning() const { return {log_.first.prev(), {}, {}}; }

  [[nodiscard]] Bytes vote(Epoch view, const Digest& block) const;
  [[nodiscard]] Bytes want(Epoch view) const;

  [[nodiscard]] bool voted(NodeId node, const Vote& vote) const;
  [[nodiscard]] bool wants(NodeId node, const NewView& wish) const;

  using byzantine::Notary::proves;
  [[nodiscard]] bool proves(const Certificate& certificate) const;
  [[nodiscard]] bool proves(const Passage& passage) const;

 private:
  Log log_;
};

}  // namespace quorate::hotstuff
