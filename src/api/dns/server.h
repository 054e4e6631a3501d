// DNS over UDP and TCP, from this node's copy of the catalog. It needs no quorum.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "api/dns/settings.h"
#include "api/http/limits.h"

namespace boost::asio {
class io_context;
}
namespace quorate::models::consul {
class ConsulModel;
}

namespace quorate::api::dns {

class Server {
 public:
  // `model` must outlive it. `limits` bound the connections over TCP.
  Server(boost::asio::io_context& io, const models::consul::ConsulModel& model, Settings settings,
         http::Limits limits = {});
  ~Server();  // closes its ports
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // On both UDP and TCP; once for each address. Gives the port, which is a free one if it was 0. The error
  // also tells of a domain or a datacenter that is no name in DNS.
  [[nodiscard]] std::expected<std::uint16_t, std::string> listen(const std::string& host, std::uint16_t port);
  [[nodiscard]] std::uint64_t queries() const;  // so far

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::api::dns
