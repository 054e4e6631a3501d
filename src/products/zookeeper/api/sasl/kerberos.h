// Kerberos as a mechanism of SASL (RFC 4752), by MIT's GSSAPI. The server needs its keytab, and no KDC.
#pragma once

#include <string>

#include "zookeeper/api/sasl/mechanism.h"

namespace quorate::api::zookeeper::sasl {

// Fails if the keytab has no key of the principal. An empty `keytab` is the system's.
[[nodiscard]] Opened open_kerberos(const std::string& principal, const std::string& keytab);

}  // namespace quorate::api::zookeeper::sasl
