// MIT Kerberos can not be linked statically. This stands in for it in a program that needs no shared library
// (tools/package).
#include "zookeeper/api/sasl/kerberos.h"

namespace quorate::api::zookeeper::sasl {

Opened open_kerberos(const std::string&, const std::string&) {
  return std::unexpected("this static program has no Kerberos; the Debian package of Quorate has");
}

}  // namespace quorate::api::zookeeper::sasl
