// What one token may do. An exact rule beats a prefix, and a longer prefix a shorter one.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "consul/model/records.h"

namespace quorate::models::consul {

// Who asks, and what the server's configuration says about ACLs.
struct Caller {
  std::string secret{};  // empty: anonymous
  bool default_allow = false;
  std::string datacenter{};
  friend auto operator<=>(const Caller&, const Caller&) = default;
};
BOOST_DESCRIBE_STRUCT(Caller, (), (secret, default_allow, datacenter))

class Authorizer {
 public:
  explicit Authorizer(bool default_allow) : default_allow_(default_allow) {}
  [[nodiscard]] static std::shared_ptr<const Authorizer> everything();  // where ACLs are off
  void add(const Rule& rule);

  [[nodiscard]] bool reads(Resource resource, std::string_view name = {}) const;
  [[nodiscard]] bool writes(Resource resource, std::string_view name = {}) const;
  [[nodiscard]] bool writes_all_keys(std::string_view prefix) const;
  // An instance is seen with the rights to its node and to its service.
  [[nodiscard]] bool sees(const Node& node, const Service& service) const {
    return reads(Resource::node, node.name) && reads(Resource::service, service.name);
  }

 private:
  using Rules = std::map<std::string, Access, std::less<>>;
  struct OfResource {
    Rules exact;
    Rules prefixes;
  };
  [[nodiscard]] Access access(Resource resource, std::string_view name, bool exact_too = true) const;

  bool default_allow_;
  std::map<Resource, OfResource> rules_;
};

}  // namespace quorate::models::consul
