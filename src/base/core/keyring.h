// Signatures that anybody can check. A node holds its own key; the simulator's traitors hold each other's,
// too.
#pragma once

#include <string_view>
#include <vector>

#include "core/bytes.h"
#include "core/ids.h"

namespace quorate {

class Keyring {
 public:
  Keyring() = default;
  Keyring(const Keyring&) = delete;
  Keyring& operator=(const Keyring&) = delete;
  virtual ~Keyring() = default;

  [[nodiscard]] virtual std::vector<NodeId> held() const = 0;  // whose private keys are here
  [[nodiscard]] virtual Bytes sign(NodeId as, std::string_view text) const = 0;  // empty without that key
  [[nodiscard]] virtual bool verify(NodeId by, std::string_view text, const Bytes& signature) const = 0;
};

}  // namespace quorate
