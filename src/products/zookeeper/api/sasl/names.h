// The name under which access lists know a principal, such as kafka/host@REALM.
#pragma once

#include <expected>
#include <functional>
#include <string>

#include "zookeeper/api/sasl/settings.h"

namespace quorate::api::zookeeper::sasl {

using Naming = std::function<std::string(const std::string& principal)>;

// The first of the rules that applies gives the first part. Host and realm follow, unless they are to be
// removed. Where no rule applies, the principal keeps its whole name. The rules are
//
//   DEFAULT                                  the first part, for principals of the default realm
//   RULE:[PARTS:FORMAT](MATCH)s/FROM/TO/g    in FORMAT, $0 is the realm, and $1 and $2 are the parts
[[nodiscard]] std::expected<Naming, std::string> make_naming(const Settings& settings,
                                                             std::string default_realm);

}  // namespace quorate::api::zookeeper::sasl
