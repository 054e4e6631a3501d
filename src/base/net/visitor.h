// What a node knows of the other end of a connection on the port for peers, when it decides whether that is a
// node of its cluster (certificates.cc).
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/ids.h"
#include "tls/shown_certificate.h"

namespace quorate::net {

class Lookup;

struct Visitor {
  NodeId id{};        // that it claims; none for one that asks a question
  std::string key{};  // that it has proven; empty: none
  std::optional<tls::ShownCertificate> certificate{};
  std::string remote{};  // "host:port"
};

// The verdict of a policy that the links themselves do not know. An error refuses the visitor, in its words.
enum class Trust : std::uint8_t {
  by_certificate,  // the policy has nothing against it, and its certificate must be a node's
  granted,         // the policy knows it as a node
};
using Screen = std::function<std::expected<Trust, std::string>(const Visitor&)>;

// Tells whether a connection comes from a host, without blocking on the look-up of its name.
class Origins {
 public:
  // Nothing while the name is looked up: ask again later. All loopback addresses count as one host.
  [[nodiscard]] std::optional<bool> comes_from(const std::string& remote, const std::string& host);

 private:
  struct Name {
    std::shared_ptr<Lookup> lookup;  // null once it has ended
    std::vector<std::string> addresses;
    std::chrono::steady_clock::time_point expires;
  };
  [[nodiscard]] const std::vector<std::string>* addresses_of_name(const std::string& host);

  std::map<std::string, Name> names_;
};

}  // namespace quorate::net
