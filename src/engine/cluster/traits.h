// What a node tells the others of itself by gossip (pulse.h). The atlas can not hold it, because directory
// replicas of release 0.3 would drop it and so come to another state.
#pragma once

#include <string>
#include <vector>

#include <boost/describe.hpp>

namespace quorate::cluster {

// The node understands Amend::changes, and applies Spec::changes.
inline constexpr const char* live_settings_ability = "live settings";

struct Traits {  // empty for a node of release 0.3
  std::string region{};
  std::vector<std::string> abilities{};
};
BOOST_DESCRIBE_STRUCT(Traits, (), (region, abilities))

}  // namespace quorate::cluster
