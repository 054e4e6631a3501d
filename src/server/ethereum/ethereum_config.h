// [keyspace.ethereum] of a configuration file.
#pragma once

#include <memory>
#include <string>

namespace quorate::server {

class Section;
struct Keyspace;

struct Ethereum {
  std::string genesis;       // a file; empty: that of the other members
  bool development = false;  // a genesis whose keys everybody knows
  std::string admin_token;
};

// Of the table of a keyspace whose other settings have been read. Null if it has another model.
[[nodiscard]] std::shared_ptr<const Ethereum> read_ethereum(Section& section, const Keyspace& keyspace);

}  // namespace quorate::server
