// A file by itself, so that the tests' program with treacherous members can put another in its place.
#include "registry/registry.h"

namespace quorate::registry {

std::span<const Descriptor> served() { return detail::registered(); }

}  // namespace quorate::registry
