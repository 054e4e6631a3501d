// A record of everything that happened in one run, as a JSON array of objects. Each has "t" (nanoseconds of
// virtual time) and "event"; the rest depends on the event:
//
//   run       title, repeat: the command that repeats it. The first line
//   send      node, to, arrives (list; empty: lost), message
//   deliver   node, from, message, state
//   timer     node, timer, state        state: node, state, where it changed and nothing else tells
//   persist   node, ticket, writes      persisted: node, number: up to which ticket; sync, flushed: node
//   event     node, what                of a protocol that stands by itself: what it tells its host
//   start     node, recovered           down: node, reason
//   invoke, return                      client, node, operation
//   fault, heal                         what
//   links     cut: pairs [from, to] of nodes, all that carry nothing from now on
//   leader    node, leader, epoch       membership: node, members
//   phase     what                      failure: property, what
//   traitor   node                      at each of its starts
//
// Only scenarios have these:
//
//   stage     a protocol begins         chapter: what, a caption
//   countdown node, left, whole: of its next timer, in nanoseconds of its own clock
//   news      node, what: the value of a key that it has learnt
//   unmet     what: the expectation that failed. The last line, without a time
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/codec.h"
#include "sim/kernel/clock.h"

namespace quorate::sim {

class Trace {
 public:
  class Line {  // one object, finished when it goes out of scope
   public:
    Line(Trace& trace, Moment at, std::string_view event);
    ~Line();
    Line(const Line&) = delete;
    Line& operator=(const Line&) = delete;
    Line& field(std::string_view name, std::uint64_t number);
    Line& field(std::string_view name, std::string_view text);
    Line& json(std::string_view name, std::string_view value);

   private:
    Trace* trace_;
  };
  // These are told where they changed.
  void state(Moment at, std::uint64_t node, std::string state);
  // Nodes are numbered from 0 here.
  void links(Moment at, std::vector<std::pair<std::uint32_t, std::uint32_t>> cut);
  [[nodiscard]] std::string finish();

 private:
  std::string out_ = "[";
  std::map<std::uint64_t, std::string> states_;
  std::vector<std::pair<std::uint32_t, std::uint32_t>> cut_;
};

}  // namespace quorate::sim
