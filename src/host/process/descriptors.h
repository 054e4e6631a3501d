// How many files and connections this process may have open, and who may take them.
#pragma once

#include <cstddef>
#include <cstdint>

namespace quorate::server {

[[nodiscard]] std::uint64_t open_descriptors();
[[nodiscard]] std::uint64_t descriptor_limit();  // the soft one, which counts

// To what the system allows at most, as everybody may; the limit that is in force then.
std::uint64_t raise_descriptor_limit();

// A quarter is kept from clients, for the log, the state and the other members: without them the node ends.
struct DescriptorShares {
  std::uint64_t clients;  // a client's connection must have a lower number
  int state;              // files that the state of one keyspace holds open at a time
};
[[nodiscard]] DescriptorShares share_descriptors(std::uint64_t limit, std::size_t keyspaces);

}  // namespace quorate::server
