// Which certificates are revoked: a look-up of serial numbers, as etcd has it. A list may be past its date or
// signed by anybody: it is the administrator's word, and never locks out whom it does not name.
#pragma once

#include <expected>
#include <string>
#include <vector>

#include "tls/files.h"

namespace quorate::tls {

class Revoked {
 public:
  [[nodiscard]] static std::expected<Revoked, std::string> read(const std::string& file);
  // By the lists of the certificate's issuer. Where that has none, its serial number must be in no list.
  [[nodiscard]] bool contains(X509* certificate) const;

 private:
  std::vector<RevocationList> lists_;
};

}  // namespace quorate::tls
