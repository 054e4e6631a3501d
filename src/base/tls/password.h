// What unlocks a key store or an encrypted key.
#pragma once

#include <string>

namespace quorate::tls {

struct Password {
  std::string text = {};
  std::string file = {};  // holds it, and overrides `text`; one line end behind it does not count
  std::string name = {};  // of the setting, for messages; empty: there is no such setting
};

}  // namespace quorate::tls
