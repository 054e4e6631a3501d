// The messages of the rotating coordinator (Chandra and Toueg 1996, §6.2, Figure 6).
#pragma once

#include <cstdint>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/perfect_links.h"

namespace quorate::chandra_toueg {

using Round = std::uint64_t;  // the paper's r_p, from 1

struct Estimate {  // phase 1, to the coordinator
  static constexpr const char* name = "Estimate";
  Round round = 0;
  Bytes estimate;
  Round adopted = 0;  // the paper's ts_p: in which round the estimate was last adopted from a coordinator
};
struct Proposal {  // phase 2, from the coordinator
  static constexpr const char* name = "Proposal";
  Round round = 0;
  Bytes estimate;
};
struct Ack {  // phase 3
  static constexpr const char* name = "Ack";
  Round round = 0;
};
struct Nack {  // phase 3: the coordinator is suspected
  static constexpr const char* name = "Nack";
  Round round = 0;
};
struct Decide {  // reliably broadcast
  static constexpr const char* name = "Decide";
  Bytes estimate;
};
BOOST_DESCRIBE_STRUCT(Estimate, (), (round, estimate, adopted))
BOOST_DESCRIBE_STRUCT(Proposal, (), (round, estimate))
BOOST_DESCRIBE_STRUCT(Ack, (), (round))
BOOST_DESCRIBE_STRUCT(Nack, (), (round))
BOOST_DESCRIBE_STRUCT(Decide, (), (estimate))
using Content = std::variant<Estimate, Proposal, Ack, Nack, Decide>;  // of a Parcel

struct Heartbeat {  // may be lost
  static constexpr const char* name = "Heartbeat";
  std::vector<NodeId> suspected = {};  // by a weakly complete detector
};
BOOST_DESCRIBE_STRUCT(Heartbeat, (), (suspected))
using Message = std::variant<Heartbeat, Parcel<Content>, Receipt>;

}  // namespace quorate::chandra_toueg
