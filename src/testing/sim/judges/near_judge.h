// Reads that a node answers from its own state, judged in the moment of the answer by how far that state is:
//
//  local     it holds only what is committed, and never less than before in the same process
//  revision  it holds the index that the reader named, too
//  stale     it holds each write that was acknowledged so long before the read was asked, by true time
#pragma once

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>

#include "core/ids.h"
#include "sim/kernel/clock.h"

namespace quorate::sim {

class NearJudge {
 public:
  void acknowledged(Moment now, Index place) {
    if (writes_.empty() || place > writes_.back().place) writes_.push_back({now, place});
  }

  struct Read {
    NodeId node;
    std::uint64_t process = 0;
    Moment asked{};
    std::optional<Duration> stale = {};
    Index from = {};
  };
  // What is wrong with an answer from the state at `applied`.
  [[nodiscard]] std::optional<std::string> answered(const Read& read, Index applied, Index committed) {
    const auto wrong = [&](const std::string& but) {
      return fmt::format("node {} answers a read at index {}, but {}", read.node.value, applied.value, but);
    };
    if (applied > committed) return wrong(fmt::format("only {} is committed", committed.value));
    const Index before = std::exchange(shown_[{read.node, read.process}], applied);
    if (applied < before) return wrong(fmt::format("has answered one at {}", before.value));
    if (applied < read.from) return wrong(fmt::format("was asked for {}", read.from.value));
    if (!read.stale) return std::nullopt;
    const auto later = std::ranges::lower_bound(writes_, read.asked - *read.stale, {}, &Write::at);
    if (later == writes_.begin() || std::prev(later)->place <= applied) return std::nullopt;
    return wrong(fmt::format("{} was acknowledged {} us before it, and the bound is {} us",
                             std::prev(later)->place.value, (read.asked - std::prev(later)->at) / 1us,
                             *read.stale / 1us));
  }

 private:
  struct Write {
    Moment at;
    Index place;
  };
  std::vector<Write> writes_;  // both rise
  std::map<std::pair<NodeId, std::uint64_t>, Index> shown_;
};

}  // namespace quorate::sim
