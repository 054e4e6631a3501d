// A server's end of the links of client agents (consul_link.h).
#pragma once

#include <map>
#include <string>

#include "consul/api/backend.h"
#include "consul/dns/server.h"
#include "http/listener.h"

namespace quorate::server {

class ConsulLinks final : private http::Handler {
 public:
  // `backend` and `dns` must outlive it.
  ConsulLinks(boost::asio::io_context& io, api::consul::Backend& backend, api::dns::Server& dns);

  [[nodiscard]] http::Listener& listener() { return listener_; }
  void changed(const models::consul::Topic& topic);  // in the catalog
  [[nodiscard]] std::size_t size() const { return by_node_.size(); }

 private:
  class End;
  void handle(http::Exchange& exchange) override { exchange.abort(); }  // its listener speaks no HTTP

  api::consul::Backend& backend_;
  api::dns::Server& dns_;
  std::multimap<std::string, End*, std::less<>> by_node_;  // in lower case
  http::Listener listener_;
};

}  // namespace quorate::server
