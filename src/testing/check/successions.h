// What operators are told of their changes of protocol, judged by the generations that the log begins.
//
//  - Done: the keyspace was in the generation that the answer names at some moment between question and
//    answer, and that generation has the protocol that was asked for.
//  - Each generation has a request of its own: for its protocol, at the node that proposed it, and not
//  refused.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/ids.h"

namespace quorate::check {

class Successions {
 public:
  explicit Successions(std::string first) : generations_{{NodeId(), std::move(first)}} {}

  // The end of the last generation is committed. `origin` proposed it.
  [[nodiscard]] std::optional<std::string> begun(NodeId origin, std::string protocol);
  // It ends for a change of members, and the protocol stays.
  void renewed() { generations_.push_back({NodeId(), generations_.back().protocol}); }

  [[nodiscard]] std::size_t asked(NodeId at, std::string protocol);  // its number
  [[nodiscard]] std::optional<std::string> done(std::size_t number, std::uint64_t generation) const;
  [[nodiscard]] std::optional<std::string> refused(std::size_t number);

 private:
  struct Change {
    NodeId node;
    std::string protocol;
    friend bool operator==(const Change&, const Change&) = default;
  };
  struct Asked {
    Change change;
    std::size_t in = 0;  // the generation at that time
    bool refused = false;
  };
  [[nodiscard]] std::optional<std::string> explain(const Change& change) const;

  std::vector<Change> generations_;
  std::vector<Asked> asked_;
};

}  // namespace quorate::check
