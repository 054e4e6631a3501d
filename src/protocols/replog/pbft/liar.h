// A replica of PBFT that lies (replog/byzantine/liar.h).
#pragma once

#include <vector>

#include "replog/byzantine/liar.h"
#include "replog/pbft/messages.h"
#include "replog/pbft/notary.h"

namespace quorate::pbft {

class Liar final : public byzantine::Liar {
 public:
  Liar(const byzantine_log::Settings& settings, Recovered recovered);

 private:
  [[nodiscard]] Bytes bend(Rng& rng, const Bytes& message) const override;
  [[nodiscard]] std::vector<Bytes> agree(const Bytes& heard) override;
  // What is said instead of a message of each kind.
  [[nodiscard]] Message lie(Rng& rng, PrePrepare m) const;
  [[nodiscard]] Message lie(Rng& rng, Prepare m) const;
  [[nodiscard]] Message lie(Rng& rng, Checkpoint m) const;
  [[nodiscard]] Message lie(Rng& rng, ViewChange m) const;
  [[nodiscard]] Message lie(Rng& rng, NewView m) const;
  [[nodiscard]] Message lie(Rng& rng, Status m) const;
  [[nodiscard]] Message lie(Rng& rng, Executed m) const;
  [[nodiscard]] Bytes invented_value(Epoch view = Epoch(1)) const;
  [[nodiscard]] Proof false_checkpoint(Rng& rng, Index behind) const;
  [[nodiscard]] ViewChange empty_change(NodeId liar, Epoch view) const;
  [[nodiscard]] Notary notary(NodeId of) const;

  std::uint64_t interval_;
  std::uint64_t window_;
  Notary notary_;
  std::vector<ViewChange> changes_;  // the first ones that it heard, for later views
};

std::unique_ptr<byzantine_log::Protocol> make_liar(const byzantine_log::Settings& settings,
                                                   Recovered recovered);

}  // namespace quorate::pbft
