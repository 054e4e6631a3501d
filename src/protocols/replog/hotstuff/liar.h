// A replica of HotStuff that lies (replog/byzantine/liar.h).
#pragma once

#include <deque>
#include <memory>
#include <vector>

#include "replog/byzantine/liar.h"
#include "replog/hotstuff/messages.h"
#include "replog/hotstuff/notary.h"

namespace quorate::hotstuff {

class Liar final : public byzantine::Liar {
 public:
  Liar(const byzantine_log::Settings& settings, Recovered recovered);

 private:
  [[nodiscard]] Bytes bend(Rng& rng, const Bytes& message) const override;
  [[nodiscard]] std::vector<Bytes> agree(const Bytes& heard) override;
  // What is said instead of a message of each kind.
  [[nodiscard]] Message lie(Rng& rng, Proposal m) const;
  [[nodiscard]] Message lie(Rng& rng, Vote m) const;
  [[nodiscard]] Message lie(Rng& rng, NewView m) const;
  [[nodiscard]] Message lie(Rng& rng, Status m) const;
  [[nodiscard]] Message lie(Rng& rng, News m) const;
  [[nodiscard]] Certificate false_certificate(Rng& rng, Epoch view, const Digest& block) const;
  [[nodiscard]] Passage false_passage(Rng& rng, Epoch view) const;
  [[nodiscard]] Notary notary(NodeId of) const;

  std::uint64_t turn_;
  Notary notary_;
  std::deque<Certificate> certificates_;  // of the last proposals that it heard
};

std::unique_ptr<byzantine_log::Protocol> make_liar(const byzantine_log::Settings& settings,
                                                   Recovered recovered);

}  // namespace quorate::hotstuff
