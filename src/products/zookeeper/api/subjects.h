// The x509 identities of a client that has shown a certificate.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace quorate::api::zookeeper {

// `subject` is spelt as ZooKeeper spells it, and comes first. Releases 0.1 and 0.2 wrote OpenSSL's spelling
// into access lists, so that follows where it differs. Nothing for an empty subject.
[[nodiscard]] std::vector<std::string> spellings_of(std::string_view subject);

}  // namespace quorate::api::zookeeper
