// What a name means, and the names that answers point to.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "consul/dns/settings.h"
#include "consul/dns/wire.h"

namespace quorate::api::dns {

struct Meaning {
  enum class Kind : std::uint8_t {
    foreign,  // another domain, or another datacenter
    nothing,
    apex,    // consul.
    branch,  // service.consul and the like: it exists, because names below it do (RFC 8020)
    service,
    node,
    query,
    address,  // 7f000001.addr.consul; `subject` has the bytes
    reverse,  // 1.0.0.127.in-addr.arpa; `subject` has the address as text
  };
  Kind kind = Kind::nothing;
  std::string subject = {};  // in lower case
  std::string tag = {};
};

class Zone {
 public:
  explicit Zone(const Settings& settings);
  [[nodiscard]] bool valid() const;

  [[nodiscard]] Meaning meaning(std::string_view name) const;
  [[nodiscard]] const Name& apex() const { return apex_; }
  // "SUBJECT.KIND.dc1.consul"; nothing if that is no host name.
  [[nodiscard]] std::optional<Name> name(std::string_view subject, std::string_view kind) const;
  [[nodiscard]] Name name_of_address(std::string_view bytes) const;

 private:
  std::string datacenter_;
  std::string suffix_;  // ".dc1.consul"
  Name apex_;
};

// The 4 or 16 bytes of an IP address; empty if the text is none.
[[nodiscard]] std::string address_bytes(const std::string& text);

}  // namespace quorate::api::dns
