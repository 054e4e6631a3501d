// Keeps web pages away from a port. Any page can make a browser send a request to a local address. A page can
// also point its own DNS name at that address, and then read the answers (DNS rebinding).
//
// The rules look at the fields that browsers add by themselves. So they do not touch other clients, under
// whatever name or reverse proxy those reach the port.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "http/exchange.h"

namespace quorate::http {

// What a page could gain from a route.
enum class Stake : std::uint8_t {
  nothing,  // health, the version
  answer,   // the route has no effect, but tells about the node
  effect,
};

class Access {
 public:
  struct Rules {
    std::vector<std::string> origins{};   // their pages may do everything; "*": all pages
    std::vector<std::string> names{};     // of this node, bare or as URLs; no stranger controls them
    std::vector<std::string> hosts{};     // if there are any, every plain request must be addressed to one
    std::string_view setting = "--cors";  // lists `origins`; a literal, for refusals
  };

  explicit Access(Rules rules);
  Access(Access&&) = default;  // a copy's fields would point into the original

  // True if the request was refused, or was an OPTIONS. Call it before the request has any effect.
  [[nodiscard]] bool answered(Exchange& exchange, Stake stake);
  // A WebSocket is always at Stake::effect. If it is not allowed, answered() tells the client why.
  [[nodiscard]] bool allows_websocket(const Exchange& exchange) const;

 private:
  struct Origin {
    std::string name;
    std::vector<Field> fields;  // of its answers
  };

  [[nodiscard]] const Origin* listed(std::string_view origin) const;
  [[nodiscard]] bool misdirected(const Exchange& exchange) const;
  [[nodiscard]] bool may_be_rebound(std::string_view address) const;
  [[nodiscard]] bool served_here(const Exchange& exchange, std::string_view origin) const;
  // The origin that would have to be listed; empty if the request may pass.
  [[nodiscard]] std::string stranger(const Exchange& exchange, Stake stake) const;
  void refuse(Exchange& exchange, const std::string& origin);

  std::vector<Origin> origins_;
  std::vector<std::string> names_;
  std::vector<std::string> hosts_;
  std::string_view setting_;
  std::uint64_t refusals_ = 0;
};

}  // namespace quorate::http
