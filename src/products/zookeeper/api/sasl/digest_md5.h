// DIGEST-MD5 (RFC 2831), by Cyrus SASL. As in ZooKeeper, it proves a name and does not protect what follows.
#pragma once

#include <memory>
#include <string>

#include "zookeeper/api/sasl/mechanism.h"
#include "zookeeper/api/sasl/settings.h"

namespace quorate::api::zookeeper::sasl {

[[nodiscard]] Opened open_digest_md5(Passwords passwords);

// The client's side. Its first step takes an empty token. Its last one checks that the server knows the
// password, too.
[[nodiscard]] std::unique_ptr<Exchange> digest_md5_client(std::string user, const std::string& password);

}  // namespace quorate::api::zookeeper::sasl
