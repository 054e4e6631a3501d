// A protocol that stands by itself: it carries no keyspace, but agrees once, commits a transaction, spreads
// news or grows a chain. The list of those there are is registry/standalone.h.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <variant>
#include <vector>

#include "core/agreement.h"
#include "core/atomic_commit.h"
#include "core/byzantine_log.h"
#include "core/chain.h"
#include "core/dissemination.h"

namespace quorate {

class Witness;

// What a protocol's paper takes for granted. A run that keeps to it must show no violation; one that does not
// may.
struct Assumptions {
  bool synchronous = false;    // a message arrives within half a round trip, and nobody is ever late
  bool recovery = true;        // who crashes comes back with what was durable; false: stays away
  bool all_return = false;     // whoever crashes comes back, sooner or later
  bool every_message = false;  // arrives, sooner or later, while sender and receiver live
  bool traitors = false;       // nodes do anything, and collude
};

struct Standalone {
  // One value for each family: how a node of it is made.
  using Factory = std::variant<agreement::Factory, atomic_commit::Factory, dissemination::Factory,
                               chain::Factory, byzantine_log::Factory>;
  struct Option {
    std::string_view name;
    std::string_view meaning;
    std::string_view small = {};  // of a bound: a value that a short run comes to
  };

  std::string_view name = {};  // as in `quorate sim --protocol ben_or`
  std::string_view title = {};
  std::string_view paper = {};
  std::string_view use_when = {};                     // in a sentence
  std::size_t (*nodes_for)(std::size_t f) = nullptr;  // the fewest nodes that survive f faulty ones
  Assumptions assumes = {};
  bool tells_members = false;  // of a dissemination: who is there, and not what they publish
  bool one_speaks = false;     // of an agreement: the first member, to all others
  bool signs = false;
  Factory make = {};
  Factory make_traitor = {};  // a node that lies, where the protocol bears some; else empty
  std::vector<Option> options = {};
  const Witness* witness = nullptr;  // through which it is explored and tested
};

}  // namespace quorate
