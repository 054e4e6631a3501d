// What two relays say to each other, in the wire codec. README.md tells the rules.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include <boost/describe.hpp>

#include "core/bytes.h"
#include "core/ids.h"

namespace quorate::relay {

inline constexpr std::size_t tunnel_window = 128U << 10U;  // bytes that the other end has not taken yet
inline constexpr std::size_t trunk_window = 1U << 20U;     // bytes of frames that are not acknowledged yet

struct Open {  // near to far; the answer is Accepted or Close
  std::uint64_t keyspace = 0;
  std::string remote{};
  bool secure = false;
  std::string subject{};
  std::string certificate_name{};
  NodeId near{};  // not on the wire: the far end knows who has sent it
};
struct Accepted {};
struct Data {
  Bytes bytes{};
};
struct Credit {  // so many more bytes may be sent
  std::uint64_t bytes = 0;
};
struct End {};    // near to far: the client sends no more, and may still read
struct Leave {};  // near to far: that node shuts down, so the client should be sent away
struct Close {};  // the sender has forgotten the tunnel

struct Message {
  std::uint64_t tunnel = 0;
  std::variant<Open, Accepted, Data, Credit, End, Leave, Close> body{};
};

struct TrunkName {  // chosen by the near end
  std::uint64_t incarnation = 0;
  std::uint64_t number = 0;
  friend bool operator==(const TrunkName&, const TrunkName&) = default;
};

// The two counts are bytes of whole frames. Frames without messages do not count.
struct Frame {
  TrunkName trunk{};
  bool from_near = false;
  bool reset = false;      // the sender has no such trunk
  bool probe = false;      // the sender wants an answer
  std::uint64_t sent = 0;  // before this one
  std::uint64_t received = 0;
  std::vector<Message> messages{};
};

BOOST_DESCRIBE_STRUCT(Open, (), (keyspace, remote, secure, subject, certificate_name))
BOOST_DESCRIBE_STRUCT(Accepted, (), ())
BOOST_DESCRIBE_STRUCT(Data, (), (bytes))
BOOST_DESCRIBE_STRUCT(Credit, (), (bytes))
BOOST_DESCRIBE_STRUCT(End, (), ())
BOOST_DESCRIBE_STRUCT(Leave, (), ())
BOOST_DESCRIBE_STRUCT(Close, (), ())
BOOST_DESCRIBE_STRUCT(Message, (), (tunnel, body))
BOOST_DESCRIBE_STRUCT(TrunkName, (), (incarnation, number))
BOOST_DESCRIBE_STRUCT(Frame, (), (trunk, from_near, reset, probe, sent, received, messages))

}  // namespace quorate::relay
