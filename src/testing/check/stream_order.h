// The commands of one stream take effect in the order in which they were given. None passes an earlier one
// whose client still waits for it. One that was given up may be missing, and never comes later.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

namespace quorate::check {

// The numbers of a stream's commands rise in the order in which they are given.
class StreamOrder {
 public:
  void given(std::uint64_t stream, std::uint64_t command) { streams_[stream].awaited.insert(command); }
  // Its client is told that it failed, or that nobody knows.
  void given_up(std::uint64_t stream, std::uint64_t command) { streams_[stream].awaited.erase(command); }

  // In the order of the log.
  [[nodiscard]] std::optional<std::string> executed(std::uint64_t stream, std::uint64_t command) {
    Stream& state = streams_[stream];
    if (command <= state.last) return passes(stream, state.last, command);
    const auto next = state.awaited.upper_bound(state.last);
    if (next != state.awaited.end() && *next < command) return passes(stream, command, *next);
    state.last = command;
    return std::nullopt;
  }
  // Its client has the result. This shows the order of the node, which need not be the one of the log.
  [[nodiscard]] std::optional<std::string> answered(std::uint64_t stream, std::uint64_t command) {
    auto& awaited = streams_[stream].awaited;
    awaited.erase(command);
    if (!awaited.empty() && *awaited.begin() < command) return passes(stream, command, *awaited.begin());
    return std::nullopt;
  }

 private:
  struct Stream {
    std::set<std::uint64_t> awaited;  // given, and without an outcome
    std::uint64_t last = 0;           // executed
  };
  static std::string passes(std::uint64_t stream, std::uint64_t later, std::uint64_t earlier) {
    return "command " + std::to_string(later) + " of stream " + std::to_string(stream) + " passes command " +
           std::to_string(earlier) + ", which was given before it";
  }

  std::map<std::uint64_t, Stream> streams_;
};

}  // namespace quorate::check
