// A handshake's arithmetic takes up to milliseconds, and clients come in crowds. So a reactor has a thread
// for those of its clients and one for those of its peers, each from the first handshake on.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string_view>

#include <boost/asio/io_context.hpp>

#include "tls/channel.h"

namespace quorate::tls {

template <class Socket>
[[nodiscard]] boost::asio::io_context& context_of(Socket& socket) {
  return static_cast<boost::asio::io_context&>(
      boost::asio::query(socket.get_executor(), boost::asio::execution::context));
}

enum class Whose : std::uint8_t { clients, peers };

// Takes `cipher` into the handshake of a channel that is not ready. Nobody may touch the channel until `done`
// runs on `io`. Then a receive() of nothing tells what came of it.
void shake_hands_aside(boost::asio::io_context& io, Whose whose, std::shared_ptr<Channel> channel,
                       std::string_view cipher, std::move_only_function<void()> done);

}  // namespace quorate::tls
