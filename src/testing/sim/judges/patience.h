// Whether the faults explain that a request has no answer. They do not if there is a circle of nodes that
//
//   - holds the asked node, a quorum, and every node that anybody took for the leader,
//   - had caught up when the request came,
//   - was spared from a while before the request to its end: each node ran, with a usual disk and a clock
//     that did not jump, and with the same members and protocol,
//   - and in that time had no frame between two of its nodes lost or late.
//
// The other nodes may suffer anything. Harm counts where it strikes: a cut link that nobody uses explains
// nothing. This judge only looks, so a run is the same with it and without it.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "check/electorate.h"
#include "core/ids.h"
#include "sim/kernel/clock.h"
#include "sim/kernel/network.h"

namespace quorate::sim {

class Node;
struct Stage;

class Patience {
 public:
  explicit Patience(const Stage& stage) : stage_(&stage) {}

  void watch(const std::vector<std::unique_ptr<Node>>& nodes) { nodes_ = &nodes; }
  void look();  // in front of each step: the nodes were as they are until now

  // Harm that a look does not show. It lasts until then.
  void harmed(std::uint32_t slot, Moment until) { raise(seen_[slot].harmed, until); }
  void harmed(std::uint32_t from, std::uint32_t to, Moment until) { raise(links_[from][to], until); }
  void sent(std::uint32_t from, std::uint32_t to, const Network::Fate& fate);

  struct Request {
    std::uint32_t slot = 0;
    Moment at{};
    check::NodeSet level = 0;  // who had caught up
  };
  [[nodiscard]] Request asked(const Node& node) const;

  struct Circle {
    check::NodeSet nodes = 0;
    bool under_faults = false;  // a member outside was harmed since the request came
  };
  // Who owes the request an answer, as of now. None if the faults excuse it.
  [[nodiscard]] std::optional<Circle> circle(const Request& request) const;

 private:
  static constexpr Moment never = Moment::min();
  struct Seen {
    Moment harmed = never;
    Moment changed = never;   // its members or its generation
    Moment followed = never;  // by a node that runs, be it itself
    Moment level = never;     // it has applied what was committed then
    Moment next_level{};      // and the same for then, once it has applied `next_index`
    Index next_index;
    Index members;
    std::uint64_t generation = 0;
  };
  static void raise(Moment& mark, Moment to) { mark = std::max(mark, to); }
  [[nodiscard]] Duration lead_time() const;
  [[nodiscard]] bool linked(std::uint32_t slot, check::NodeSet others, Moment since) const;
  [[nodiscard]] bool is_quorum(Node& by, check::NodeSet nodes) const;

  const Stage* stage_;
  const std::vector<std::unique_ptr<Node>>* nodes_ = nullptr;
  std::array<Seen, most_nodes> seen_{};
  std::array<std::array<Moment, most_nodes>, most_nodes> links_{};
};

}  // namespace quorate::sim
