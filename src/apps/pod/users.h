// The users of the chart's values, in the first keyspace.
#pragma once

#include <map>
#include <string>

#include "client/client.h"
#include "pod/spec.h"

namespace quorate::cli::pod {

using Passwords = std::map<std::string, std::string>;  // by user; root's too

[[nodiscard]] Passwords passwords_of(const Spec& spec);

// Gives each user its password, and a role of its name with just its permissions. Then turns users on.
// Several pods may do that at once. Throws Failure.
void put_users(client::Client& cluster, const Spec& spec, const Passwords& passwords);

}  // namespace quorate::cli::pod
