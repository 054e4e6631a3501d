// One connection to a target: look its name up, keep the allowed addresses, dial, shake hands, talk.
// The addresses that were judged are the ones dialled, so a name that changes in between gains nothing.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "consul/api/checks/network.h"
#include "consul/api/checks/targets.h"
#include "consul/api/checks/url.h"

namespace quorate::tls {
class Context;
}

namespace quorate::api::checks {

// What is said on a connection, without I/O.
class Dialogue {
 public:
  using Over = std::expected<bool, std::string>;

  Dialogue() = default;
  Dialogue(const Dialogue&) = delete;
  Dialogue& operator=(const Dialogue&) = delete;
  virtual ~Dialogue() = default;

  // First called with nothing heard, once the connection stands. Appends to `reply`.
  [[nodiscard]] virtual Over hear(std::string_view heard, std::string& reply) = 0;
  [[nodiscard]] virtual bool ends_by_hang_up() { return false; }  // asked when the other side has hung up
};

struct Route {
  Network& network;
  const Targets* targets;  // null: any address
  std::shared_ptr<tls::Context> tls = nullptr;
  std::string server_name = {};  // that the certificate must have; empty: the host
};

using Visited = std::function<void(std::expected<void, std::string>)>;
// `done` is called once, never from within. There is no time limit.
[[nodiscard]] Pending visit(Route route, Place place, std::shared_ptr<Dialogue> dialogue, Visited done);

[[nodiscard]] std::string not_allowed(const boost::asio::ip::address& address);

}  // namespace quorate::api::checks
