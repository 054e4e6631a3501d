// Who votes for what, and which proofs convince (replog/byzantine/notary.h). Views are part of what is
// signed.
#pragma once

#include <memory>
#include <vector>

#include "replog/byzantine/notary.h"
#include "replog/pbft/messages.h"

namespace quorate::pbft {

using byzantine::digest_of;
[[nodiscard]] Digest digest_of(const Run& run);
[[nodiscard]] Run run_of(const PrePrepare& proposed);

class Notary : public byzantine::Notary {
 public:
  struct Log {
    Bytes domain;
    Index begins;              // behind this index
    std::uint64_t window = 0;  // L: so far beyond a stable checkpoint anything is ordered
  };
  Notary(NodeId self, std::vector<NodeId> replicas, std::shared_ptr<const Keyring> keys, Log log);

  [[nodiscard]] NodeId primary(Epoch view) const;

  using byzantine::Notary::sign;
  void sign(ViewChange& change) const;
  void sign(NewView& view) const;
  [[nodiscard]] Bytes vote(const Digest& run) const;
  [[nodiscard]] Bytes sign_checkpoint(Index index, const Digest& history) const;

  [[nodiscard]] bool voted(NodeId node, const Digest& run, const Bytes& vote) const;
  using byzantine::Notary::genuine;
  [[nodiscard]] bool genuine(NodeId node, const Checkpoint& checkpoint) const;

  using byzantine::Notary::proves;
  [[nodiscard]] bool proves(const Certificate& prepared) const;
  [[nodiscard]] bool proves(const Proof& stable) const;
  [[nodiscard]] bool valid(const ViewChange& change) const;
  [[nodiscard]] bool valid(const NewView& view) const;

 private:
  std::uint64_t window_;
};

}  // namespace quorate::pbft
