// What callers of each method must be while users are in force, before anything else is looked at. What they
// may do with which keys is judged where it is done (models/etcd/permits.h).
#pragma once

#include <cstdint>
#include <string_view>

namespace quorate::api::etcd {

enum class Needs : std::uint8_t {
  root,     // whatever is not named below: a new method is closed until somebody decides
  user,     // of any name
  nothing,  // not even that
};

[[nodiscard]] Needs needs_of(std::string_view method);

}  // namespace quorate::api::etcd
