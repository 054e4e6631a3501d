// What `quorate dev` and the nodes that it starts tell each other, on a socket that each node inherits.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include <boost/describe.hpp>

namespace quorate::dashboard {

inline constexpr const char* dev_socket_variable = "QUORATE_DEV_SOCKET";

// `isolate` cuts all links of a node for a moment, which is long enough for an election.
BOOST_DEFINE_ENUM_CLASS(Deed, kill, start, cut, mend, isolate)

struct DevOrder {  // from a node
  Deed deed = Deed::mend;
  std::uint64_t node = 0;
  std::uint64_t other = 0;  // end of the link
};
BOOST_DESCRIBE_STRUCT(DevOrder, (), (deed, node, other))

struct DevProcess {
  std::uint64_t node = 0;
  bool runs = false;
  std::string url{};
  std::vector<std::uint64_t> cut_from{};
};
BOOST_DESCRIBE_STRUCT(DevProcess, (), (node, runs, url, cut_from))

using DevState = std::vector<DevProcess>;  // to every node, whenever it changes

}  // namespace quorate::dashboard
