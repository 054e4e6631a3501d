// What in ZooKeeper's tree keeps a client from its nodes, once a server with these settings serves it.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "zookeeper/api/sasl/settings.h"
#include "zookeeper/takeover/past_tree.h"

namespace quorate::server::takeover::zookeeper {

struct Admission {
  bool checks_acls = true;
  bool asks_for_certificates = false;
  std::string digest_algorithm = "SHA1";  // empty: nobody logs in by a password
  std::size_t max_request = 0xfffff;
  api::zookeeper::sasl::Settings sasl = {};
};

// A line for each cause, with the number of nodes and one of them.
[[nodiscard]] std::vector<std::string> lockouts(const PastTree& tree, const Admission& admission);

}  // namespace quorate::server::takeover::zookeeper
