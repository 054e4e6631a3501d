// The subject of a certificate as text (RFC 2253).
#pragma once

#include <string>

#include <openssl/types.h>

namespace quorate::tls {

// As Java's X500Principal.getName() spells it, since ZooKeeper's access lists hold that text. Only the RFC's
// nine attributes have names; any other is OID=#HEX.
[[nodiscard]] std::string distinguished_name(const X509_NAME* name);

}  // namespace quorate::tls
