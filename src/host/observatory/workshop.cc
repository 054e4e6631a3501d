#include "observatory/workshop.h"

#include <array>
#include <cerrno>
#include <cstdlib>

#include <sys/socket.h>
#include <unistd.h>

#include "core/codec.h"
#include "proof/text.h"
#include "runtime/links.h"

namespace quorate::server {

// The variable alone is not enough: it must name a socket that this process's parent has made.
std::unique_ptr<Workshop> Workshop::inherited(runtime::Node& node) {
  const char* told = std::getenv(dashboard::dev_socket_variable);
  const auto number = told != nullptr ? proof::from_decimal(told) : std::nullopt;
  if (!number || *number > INT32_MAX) return nullptr;
  const int socket = static_cast<int>(*number);
  int type = 0;
  ucred maker{};
  socklen_t of_type = sizeof type, of_maker = sizeof maker;
  if (::getsockopt(socket, SOL_SOCKET, SO_TYPE, &type, &of_type) != 0 || type != SOCK_SEQPACKET ||
      ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &maker, &of_maker) != 0 || maker.pid != ::getppid())
    return nullptr;
  return std::make_unique<Workshop>(node, socket);
}

Workshop::Workshop(runtime::Node& node, int socket) : node_(node), socket_(node.context(), socket) {
  listen();
}

void Workshop::order(const dashboard::DevOrder& order) {
  const Bytes message = codec::encode(order);
  ::send(socket_.native_handle(), message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void Workshop::listen() {
  for (std::array<char, 8192> buffer{};;) {
    const ssize_t size = ::recv(socket_.native_handle(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) break;
    if (size <= 0) return;  // `quorate dev` has ended, and so will this node
    const auto state =
        codec::decode<dashboard::DevState>(Bytes::copy({buffer.data(), static_cast<std::size_t>(size)}));
    if (state) state_ = *state;
  }
  std::set<NodeId> cut;
  for (const dashboard::DevProcess& process : state_) {
    if (process.node != node_.id().value) continue;
    for (const std::uint64_t other : process.cut_from) cut.emplace(other);
  }
  node_.wiring().cut(std::move(cut));
  socket_.async_wait(boost::asio::posix::stream_descriptor::wait_read,
                     [this](boost::system::error_code error) {
                       if (!error) listen();
                     });
}

}  // namespace quorate::server
