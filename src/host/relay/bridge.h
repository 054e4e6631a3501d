// Brings a transport of one reactor to a listener on another.
#pragma once

#include <functional>
#include <memory>

#include "http/listener.h"

namespace quorate::relay {

// `leave` sends the client away, as a shutdown does.
using MakeBridged = std::function<std::unique_ptr<http::Transport>(http::Transport::Observer& observer,
                                                                   std::function<void()> leave)>;

// The transport runs on `io`, which the caller does too. It is closed if the listener takes no more clients.
void bridge(boost::asio::io_context& io, http::Listener& listener, const MakeBridged& make);

}  // namespace quorate::relay
