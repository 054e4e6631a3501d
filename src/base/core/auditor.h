// Reads all messages of a simulated log among liars, and checks the lemmas that the protocol's proof rests
// on. A broken lemma shows in few runs. The split that it allows needs a schedule that chance seldom draws.
#pragma once

#include <cstddef>
#include <string>

#include "core/entry.h"

namespace quorate::byzantine_log {

class Auditor {
 public:
  Auditor(std::size_t replicas, std::size_t traitors) : enough_(replicas - ((replicas - 1) / 3) - traitors) {}
  Auditor(const Auditor&) = delete;
  Auditor& operator=(const Auditor&) = delete;
  virtual ~Auditor() = default;

  // Each returns what the honest replica did wrong, or nothing. A traitor's messages only tell what digests
  // mean.
  [[nodiscard]] virtual std::string said(NodeId from, bool honest, const Bytes& message) = 0;
  [[nodiscard]] virtual std::string executed(const Entry& entry) = 0;

 protected:
  // Whether so many honest replicas are a quorum together with all traitors.
  [[nodiscard]] bool enough(std::size_t honest) const { return honest >= enough_; }

 private:
  std::size_t enough_;
};

}  // namespace quorate::byzantine_log
