// A port for DNS over UDP. It takes and sends datagrams in batches, one batch in a turn of the reactor.
#pragma once

#include <array>
#include <expected>
#include <memory>
#include <string>

#include <boost/asio/ip/udp.hpp>
#include <sys/socket.h>

#include "consul/dns/source.h"

namespace quorate::api::dns {

class UdpPort : public std::enable_shared_from_this<UdpPort> {
 public:
  UdpPort(boost::asio::io_context& io, Source& source) : socket_(io), source_(source) {}
  // The error is the system's reason.
  [[nodiscard]] std::expected<void, std::string> listen(const boost::asio::ip::udp::endpoint& where);

 private:
  static constexpr std::size_t kBatch = 32;
  struct Slot {
    std::array<char, 4096> request;
    sockaddr_storage peer;
    alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(in6_pktinfo))> control;
    iovec data;
    std::string response;
  };
  void await();
  void serve();
  void forward(const Slot& slot, const mmsghdr& request);

  boost::asio::ip::udp::socket socket_;
  Source& source_;
  std::array<Slot, kBatch> slots_;
};

}  // namespace quorate::api::dns
