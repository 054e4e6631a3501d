// What replicas that measure their links tell each other. Releases 0.1 and 0.2 drop these frames.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "core/time.h"

namespace quorate::replica {

// Gives a member back a reading of its own clock. By that it knows a moment before which the frame was not
// made, and no two clocks are ever compared (NTP's timestamps, RFC 5905 §8).
struct Echo {
  std::uint64_t incarnation = 0;  // of the process whose clock it is
  Duration sent{};                // its reading
  Duration held{};                // from the arrival of that until now, by the other's clock
};

struct Distance {  // of a link that carries both ways
  NodeId to;
  Duration least{};  // of the latest round trips
  Duration typical{};
  std::uint32_t lost = 0;            // of a thousand frames from there
  std::uint64_t bytes_a_second = 0;  // from there; 0: more than can be told
};

struct Station {  // what a member says of itself
  std::string name = {};
  std::string region = {};
  std::uint32_t priority = 0;
  bool witness = false;
  bool fit = false;          // to lead: it lacks nothing that it once had
  Duration disk{};           // a write to its log, typically
  std::uint64_t writes = 0;  // of its clients, in a thousand seconds at the present rate
  Index applied = {};
  std::vector<Distance> distances = {};
};

struct Sounding {
  std::uint64_t incarnation = 0;
  std::uint64_t number = 0;  // counts those on this link, so that gaps tell of loss
  Duration sent{};           // by the sender's clock
  std::optional<Echo> echo = {};
  Station station = {};
  bool wants_leases = false;
  bool wants_vouches = false;
  bool chooses = false;  // its operator lets the leader choose the protocol

  // Of a leader, in this generation. No round that it sends within `waiver` from now, or has sent, gives it a
  // lease in the epoch `leads`. And it will never lead again in the epoch `resigned`.
  std::uint64_t generation = 0;
  Epoch leads = {};
  Duration waiver{};
  Epoch resigned = {};
  Duration heartbeat{};
  std::vector<NodeId> heirs = {};  // in the order in which they are to stand
};

// Comes right behind a sounding. How much later it arrives tells how wide the link is (a packet pair).
struct Ballast {
  std::uint64_t number = 0;  // of that sounding
  Bytes padding = {};
};

// Each write that was acknowledged before the moment of the echo stands at this index or in front of it.
struct Vouch {
  Echo echo;
  Index index;
};

struct Packed {  // another frame, for a narrow link (packing.h)
  Bytes zstd;
};

BOOST_DESCRIBE_STRUCT(Echo, (), (incarnation, sent, held))
BOOST_DESCRIBE_STRUCT(Distance, (), (to, least, typical, lost, bytes_a_second))
BOOST_DESCRIBE_STRUCT(Station, (), (name, region, priority, witness, fit, disk, writes, applied, distances))
BOOST_DESCRIBE_STRUCT(Sounding, (),
                      (incarnation, number, sent, echo, station, wants_leases, wants_vouches, chooses,
                       generation, leads, waiver, resigned, heartbeat, heirs))
BOOST_DESCRIBE_STRUCT(Ballast, (), (number, padding))
BOOST_DESCRIBE_STRUCT(Vouch, (), (echo, index))
BOOST_DESCRIBE_STRUCT(Packed, (), (zstd))

}  // namespace quorate::replica
