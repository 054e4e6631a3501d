// DNS over UDP and TCP, from this node's copy of the catalog or from another node's. It needs no quorum.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>

#include "consul/dns/settings.h"
#include "http/limits.h"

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
  Server(boost::asio::io_context& io, Forward forward, http::Limits limits = {});
  ~Server();  // closes its ports
  Server(const Server&) = delete;
  Server& operator=(const Server&) = delete;

  // Empty if the domain and the datacenter make a name in DNS.
  [[nodiscard]] static std::string objection(const Settings& settings);

  // On both UDP and TCP; once for each address. Gives the port, which is a free one if it was 0.
  [[nodiscard]] std::expected<std::uint16_t, std::string> listen(const std::string& host, std::uint16_t port);
  // Only where it has the catalog.
  [[nodiscard]] std::uint64_t queries() const;  // so far
  [[nodiscard]] std::string respond(std::string_view packet, Over over,
                                    std::string_view agent);  // empty: none

 private:
  struct Impl;
  std::unique_ptr<Impl> impl_;
};

}  // namespace quorate::api::dns
