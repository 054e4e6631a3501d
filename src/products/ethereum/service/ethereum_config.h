// [keyspace.ethereum] of a configuration file.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

namespace quorate::server {

class Section;
struct Keyspace;
struct ModelSettings;

struct Ethereum {
  std::string genesis;       // a file; empty: that of the other members
  bool development = false;  // a genesis whose keys everybody knows
  std::string admin_token;
  std::string client_token;  // that every request needs, unless it has the one above; empty: none does
  // Of a chain.
  std::string key_file;           // of its validator
  std::string miner;              // an address
  std::uint64_t hash_rate = 0;    // 0: no bound
  std::uint64_t keep_blocks = 0;  // 0: all
};

[[nodiscard]] ModelSettings ethereum_settings();

// Of the table of a keyspace whose other settings have been read. Null if it has another model.
[[nodiscard]] std::shared_ptr<const Ethereum> read_ethereum(Section& section, const Keyspace& keyspace);

}  // namespace quorate::server
