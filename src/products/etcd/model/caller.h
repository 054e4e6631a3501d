// On whose behalf something is done. Where users are in force, it stands in front of a command in the log, so
// that every replica decides by it whether the command may be carried out.
#pragma once

#include <cstdint>
#include <string_view>

#include "core/bytes.h"

namespace quorate::models::etcd {

struct Caller {
  std::string_view user{};     // empty: nobody said who it is
  std::uint64_t revision = 0;  // of the users and roles (authRevision) by which that was proven
  bool node = false;           // a member, for the cluster's own sake: it may do everything
};

// The command as it goes into the log. Nobody's is what it was.
[[nodiscard]] Bytes on_behalf(const Caller& caller, Bytes command);
// Takes from the front of a command whose it is, which then views into it; false if it is malformed.
[[nodiscard]] bool take_caller(std::string_view& command, Caller& caller);

}  // namespace quorate::models::etcd
