// One run of a ledger on a chain, with the server's own code (src/products/ethereum/ledger). People pay,
// stake and vote, while machines crash, lose their states and are cut off, and one party cheats. Then all
// heals, and a payment must become final at every honest node.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

#include "core/time.h"

namespace quorate::sim::chains {

struct Options {
  std::string protocol;
  bool faults = true;
  bool overwhelm = false;  // the cheater has more power than the protocol bears, so the run should fail
  Duration storm = 45s;
  std::function<void(const std::string&)> say = {};
};

struct Result {
  std::string property;  // that is broken; empty: none
  std::string failure;
  std::uint64_t hash = 0;  // of all that happened
  Duration simulated{};
  // Of honest nodes.
  std::uint64_t blocks = 0;  // that are final
  std::uint64_t transactions = 0;
  std::uint64_t undone = 0;         // blocks, by reorganisations
  std::uint64_t fetched = 0;        // states
  std::uint64_t false_reports = 0;  // that were refused
  std::uint64_t false_states = 0;
  std::uint64_t changes = 0;  // of who produces
  std::uint64_t slashed = 0;

  [[nodiscard]] bool ok() const { return property.empty(); }
  void add(const Result& other);  // its counts
};

[[nodiscard]] Result run(const Options& options, std::uint64_t seed);

}  // namespace quorate::sim::chains
