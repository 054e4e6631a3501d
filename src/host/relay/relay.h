// Lets a node answer for a keyspace of which it holds no replica, in any client protocol.
//
//   client --TLS--> Listener, near end ==peer link==> far end, the keyspace's own Listener
//
// The near end carries the client's plain bytes through a tunnel. At the far end they are one more
// connection, with the client's address and certificate. README.md tells the protocol and its bounds.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "core/bytes.h"
#include "core/ids.h"
#include "http/listener.h"

namespace quorate::relay {

struct Timing {
  std::chrono::milliseconds open{1000};  // for a holder to answer; then the next one is asked
  std::chrono::milliseconds look{1000};  // how often a link with tunnels is looked at
  int idle_looks = 5;                    // after so many without a frame, the other node is asked for one
  int patience = 15;                     // after so many, the tunnels end
};

// Both ends, one for each node. It and the listeners of its near ends run on `io`, on one thread. Those that
// are offered may run on others. They may be destroyed in any order.
class Relay {
 public:
  // As net::Peers::send, and the caller flushes. Frames may be lost. It must not call the relay.
  using Send = std::function<void(NodeId to, Bytes frame)>;
  using Holders = std::function<std::vector<NodeId>()>;  // the best first; asked once for each connection

  // `incarnation` differs at each start of the node.
  Relay(boost::asio::io_context& io, Send send, std::uint64_t incarnation, Timing timing = {});
  ~Relay();
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  // Only from members: the far end believes what the near end says of a client's certificate.
  void receive(NodeId from, const Bytes& frame);
  void disconnected(NodeId node);  // its tunnels end, at both ends

  // The far end. Null withdraws the offer, which must come before the listener is destroyed. Connections that
  // the listener has already stay.
  // The near end may know older settings, so the far end checks again what it can.
  enum class Demands : std::uint8_t { nothing, tls, certificate };
  void offer(std::uint64_t keyspace, http::Listener* listener, Demands demands = Demands::nothing);
  // The near end, for Listener::speak.
  [[nodiscard]] http::Speaker speaker(std::uint64_t keyspace, Holders holders);

  struct Statistics {
    std::size_t near_tunnels = 0;
    std::size_t far_tunnels = 0;
    std::size_t trunks = 0;  // one for each node and direction with tunnels
  };
  [[nodiscard]] Statistics statistics() const;

 private:
  class Switchboard;
  std::shared_ptr<Switchboard> board_;
};

}  // namespace quorate::relay
