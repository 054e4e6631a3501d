// Where a tunnel meets a listener: as the session of a client's connection, or as the transport of one.
#pragma once

#include <functional>
#include <memory>

#include "relay/relay.h"
#include "relay/tunnel.h"

namespace quorate::relay {

// Opens a tunnel to that node. Null: the relay is gone.
using Dial = std::function<std::shared_ptr<Tunnel>(NodeId holder, Open open)>;

[[nodiscard]] std::unique_ptr<http::Session> make_near_end(http::Connection& connection, const Timing& timing,
                                                           Relay::Holders holders, Dial dial);
// False: the listener takes no more clients.
[[nodiscard]] bool adopt_far_end(boost::asio::io_context& io, http::Listener& listener, const Open& open,
                                 const std::shared_ptr<Tunnel>& tunnel);

}  // namespace quorate::relay
