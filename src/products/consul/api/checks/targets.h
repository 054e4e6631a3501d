// The addresses that health checks may dial. Whoever registers a check makes the node call its target and
// reads the answer, so this list bounds what a client can reach through the node.
#pragma once

#include <array>
#include <cstdint>
#include <expected>
#include <string>
#include <vector>

namespace boost::asio::ip {
class address;
}

namespace quorate::api::checks {

class Targets {
 public:
  Targets() = default;  // every address that is not link-local

  // Addresses and networks: "10.0.0.0/8", "::1". None: the default. Clouds serve a machine's credentials at
  // link-local addresses, so only an entry that is link-local itself allows those.
  [[nodiscard]] static std::expected<Targets, std::string> parse(const std::vector<std::string>& entries);

  [[nodiscard]] bool allows(const boost::asio::ip::address& address) const;

  struct Range {
    std::array<std::uint8_t, 16> first{};  // IPv4 as ::ffff:a.b.c.d
    unsigned bits = 0;
  };

 private:
  std::vector<Range> ranges_;
};

}  // namespace quorate::api::checks
