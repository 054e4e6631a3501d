// What a replica heard of one run in its view.
#pragma once

#include <algorithm>
#include <map>
#include <optional>

#include "replog/pbft/messages.h"

namespace quorate::pbft {

struct Round {
  struct Vote {
    Digest run;
    Bytes vote;
    bool checked = false;
  };
  std::optional<Run> run = {};  // that this replica accepted
  Digest digest = {};
  bool prepared = false;
  bool committed = false;
  std::map<NodeId, Vote> votes = {};  // the latest of each
  std::map<NodeId, Digest> commits = {};

  [[nodiscard]] std::size_t votes_for(const Digest& wanted) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(votes, [&](const auto& each) { return each.second.run == wanted; }));
  }
  [[nodiscard]] std::size_t checked_votes() const {  // for the accepted run
    return static_cast<std::size_t>(std::ranges::count_if(
        votes, [&](const auto& each) { return each.second.checked && each.second.run == digest; }));
  }
  [[nodiscard]] std::size_t commits_for(const Digest& wanted) const {
    return static_cast<std::size_t>(
        std::ranges::count_if(commits, [&](const auto& each) { return each.second == wanted; }));
  }
};

}  // namespace quorate::pbft
