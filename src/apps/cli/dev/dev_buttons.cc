#include "cli/dev/dev_buttons.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/codec.h"

namespace quorate::cli {

DevButtons::~DevButtons() {
  for (const auto& [node, socket] : sockets_) ::close(socket);
}

std::string DevButtons::address(const DevNode& node) const {
  return fmt::format("{}://127.0.0.1:{}/ui/", plan_.tls ? "https" : "http", node.client);
}

std::expected<int, std::string> DevButtons::start(const DevNode& node) {
  int ends[2];
  if (::socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, ends) != 0)
    return std::unexpected(std::string("cannot make a socket: ") + std::strerror(errno));
  ::fcntl(ends[1], F_SETFD, 0);
  ::setenv(dashboard::dev_socket_variable, std::to_string(ends[1]).c_str(), 1);
  auto pid = processes_.start(node.data + "/quorate.toml", node.data + "/server.log");
  ::unsetenv(dashboard::dev_socket_variable);
  ::close(ends[1]);
  if (!pid) {
    ::close(ends[0]);
    return pid;
  }
  sockets_[node.id] = ends[0];
  told_ = {};
  return pid;
}

void DevButtons::serve() {
  std::vector<dashboard::DevOrder> orders;
  std::erase_if(sockets_, [&](const auto& each) {
    for (std::array<char, 256> buffer{};;) {
      const ssize_t size = ::recv(each.second, buffer.data(), buffer.size(), MSG_DONTWAIT);
      if (size < 0 && (errno == EAGAIN || errno == EINTR)) return false;
      if (size <= 0) break;
      const Bytes message = Bytes::copy({buffer.data(), static_cast<std::size_t>(size)});
      if (const auto order = codec::decode<dashboard::DevOrder>(message)) orders.push_back(*order);
    }
    ::close(each.second);  // the node has ended
    return true;
  });
  for (const auto& order : orders) carry_out(order);
  if (std::chrono::steady_clock::now() >= isolated_until_) isolated_ = 0;
  tell();
}

// A node whose socket is open is a child that was not reaped, so its pid is still its own.
void DevButtons::carry_out(const dashboard::DevOrder& order) {
  using dashboard::Deed;
  const auto node = std::ranges::find(plan_.nodes, order.node, &DevNode::id);
  if (node == plan_.nodes.end()) return;
  const bool runs = sockets_.contains(node->id);
  const bool linked =
      order.other != order.node && std::ranges::count(plan_.nodes, order.other, &DevNode::id) != 0;
  if (order.deed == Deed::kill && runs && sockets_.size() > 1) {  // the last one must serve the page
    ::kill(node->pid, SIGKILL);
  } else if (order.deed == Deed::start && !runs) {
    const auto pid = start(*node);
    if (!pid) return fmt::print(stderr, "quorate dev: {}\n", pid.error());
    node->pid = *pid;
    (void)write_cluster_file(plan_);  // the next start writes it anew
  } else if (order.deed == Deed::cut && linked) {
    cut_.emplace(std::minmax(order.node, order.other));
  } else if (order.deed == Deed::mend) {
    cut_.erase(std::minmax(order.node, order.other));
  } else if (order.deed == Deed::isolate) {
    isolated_ = node->id;
    isolated_until_ = std::chrono::steady_clock::now() + std::chrono::milliseconds(1200);
  }
}

bool DevButtons::is_cut(std::uint64_t one, std::uint64_t other) const {
  return one != other && (one == isolated_ || other == isolated_ || cut_.contains(std::minmax(one, other)));
}

void DevButtons::tell() {
  dashboard::DevState state;
  for (const DevNode& node : plan_.nodes) {
    auto& process =
        state.emplace_back(dashboard::DevProcess{node.id, sockets_.contains(node.id), address(node)});
    for (const DevNode& other : plan_.nodes) {
      if (is_cut(node.id, other.id)) process.cut_from.push_back(other.id);
    }
  }
  const Bytes message = codec::encode(state);
  if (std::exchange(told_, message) == message) return;
  for (const auto& [node, socket] : sockets_)
    ::send(socket, message.data(), message.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

}  // namespace quorate::cli
