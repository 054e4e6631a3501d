// A tape while it runs. It ends early when it is full, so a recording has a bounded cost.
#pragma once

#include "dashboard/tape.h"

namespace quorate::server {

[[nodiscard]] dashboard::WallTime wall_time();

class Reel {
 public:
  static constexpr std::size_t longest_explained = 64U << 10U;  // of messages and entries
  static constexpr std::size_t longest_words = 400;

  explicit Reel(std::uint64_t applied);

  [[nodiscard]] bool full() const { return tape_.full; }
  // `work`: the bytes that were looked at for it. Null: the tape is full.
  dashboard::Take* add(dashboard::Take take, std::size_t work = 0);
  dashboard::Take* add_message(dashboard::Take::Kind kind, NodeId peer, const Bytes& frame);
  void add_state(std::uint64_t applied, std::string says);  // unless it is the last one
  void rewind();                                            // what it has so far held from the start
  [[nodiscard]] dashboard::Tape finish();

 private:
  Instant begun_;
  dashboard::Tape tape_;
  std::size_t work_ = 0;
  std::uint64_t applied_ = 0;
  std::string state_;
};

}  // namespace quorate::server
