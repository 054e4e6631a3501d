#include "consul/dns/udp.h"

#include <cerrno>
#include <cstring>

#include <boost/asio/ip/v6_only.hpp>
#include <boost/asio/post.hpp>

namespace quorate::api::dns {
namespace {

// The response leaves from the address that was asked, which the request's packet information has. The
// interface is left to the routes.
void forget_interface(msghdr& message) {
  cmsghdr* control = CMSG_FIRSTHDR(&message);
  if (control != nullptr && control->cmsg_level == IPPROTO_IP) {
    std::memset(CMSG_DATA(control) + offsetof(in_pktinfo, ipi_ifindex), 0, sizeof(in_pktinfo::ipi_ifindex));
  } else if (control != nullptr) {
    std::memset(CMSG_DATA(control) + offsetof(in6_pktinfo, ipi6_ifindex), 0,
                sizeof(in6_pktinfo::ipi6_ifindex));
  }
}

}  // namespace

std::expected<void, std::string> UdpPort::listen(const boost::asio::ip::udp::endpoint& where) {
  boost::system::error_code error;
  socket_.open(where.protocol(), error);
  if (!error && where.address().is_unspecified()) {
    const bool v6 = where.address().is_v6();
    if (v6) socket_.set_option(boost::asio::ip::v6_only(false), error);
    const int on = 1;
    ::setsockopt(socket_.native_handle(), v6 ? IPPROTO_IPV6 : IPPROTO_IP, v6 ? IPV6_RECVPKTINFO : IP_PKTINFO,
                 &on, sizeof on);
  }
  if (!error) socket_.set_option(boost::asio::socket_base::receive_buffer_size(1 << 20), error);
  if (!error) socket_.bind(where, error);
  if (error) return std::unexpected(error.message());
  await();
  return {};
}

void UdpPort::await() {
  socket_.async_wait(boost::asio::socket_base::wait_read,
                     [weak = weak_from_this()](const boost::system::error_code&) {
                       if (const auto self = weak.lock()) self->serve();
                     });
}

// The slot serves the next batch before the response is there.
void UdpPort::forward(const Slot& slot, const mmsghdr& request) {
  (void)source_.ask({slot.request.data(), request.msg_len}, Over::udp,
                    [weak = weak_from_this(), peer = slot.peer, control = slot.control,
                     message = request.msg_hdr](std::string_view response) mutable {
                      const auto self = weak.lock();
                      if (!self) return;
                      iovec data{const_cast<char*>(response.data()), response.size()};
                      message.msg_name = &peer;
                      message.msg_control = control.data();
                      message.msg_iov = &data;
                      ::sendmsg(self->socket_.native_handle(), &message, MSG_DONTWAIT);
                    });
}

void UdpPort::serve() {
  std::array<mmsghdr, kBatch> messages{};
  for (std::size_t i = 0; i < kBatch; ++i) {
    Slot& slot = slots_[i];
    slot.data = {slot.request.data(), slot.request.size()};
    msghdr& message = messages[i].msg_hdr;
    message.msg_name = &slot.peer;
    message.msg_namelen = sizeof slot.peer;
    message.msg_iov = &slot.data;
    message.msg_iovlen = 1;
    message.msg_control = slot.control.data();
    message.msg_controllen = slot.control.size();
  }
  const int received = ::recvmmsg(socket_.native_handle(), messages.data(), kBatch, MSG_DONTWAIT, nullptr);
  unsigned answered = 0;
  for (std::size_t i = 0; static_cast<int>(i) < received; ++i) {
    Slot& slot = slots_[i];
    forget_interface(messages[i].msg_hdr);
    if (!source_.responder) {
      forward(slot, messages[i]);
      continue;
    }
    if (!source_.responder->respond({slot.request.data(), messages[i].msg_len}, Over::udp, slot.response))
      continue;
    slot.data = {slot.response.data(), slot.response.size()};
    messages[answered++] = messages[i];
  }
  // A datagram that can not be sent is lost, as on any network: its client asks again.
  for (unsigned sent = 0; sent < answered;) {
    const int now = ::sendmmsg(socket_.native_handle(), &messages[sent], answered - sent, MSG_DONTWAIT);
    sent += now > 0 ? static_cast<unsigned>(now) : 1;
  }
  if (received != static_cast<int>(kBatch)) return await();
  boost::asio::post(socket_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->serve();
  });
}

}  // namespace quorate::api::dns
