#include "observatory/reel.h"

#include <chrono>
#include <utility>

#include "runtime/clock.h"

namespace quorate::server {
namespace {

constexpr std::size_t most_takes = 5000;
constexpr std::size_t most_tape_work = 4U << 20U;

}  // namespace

using dashboard::Take;

dashboard::WallTime wall_time() { return std::chrono::system_clock::now().time_since_epoch(); }

Reel::Reel(std::uint64_t applied) : begun_(runtime::now()), tape_{.begun = wall_time(), .applied = applied} {
  tape_.takes.reserve(most_takes);  // so no take moves
}

Take* Reel::add(Take take, std::size_t work) {
  work_ += work;
  tape_.full = tape_.full || tape_.takes.size() >= most_takes || work_ > most_tape_work;
  if (tape_.full) return nullptr;
  take.at = runtime::now() - begun_;
  return &tape_.takes.emplace_back(std::move(take));
}

Take* Reel::add_message(Take::Kind kind, NodeId peer, const Bytes& frame) {
  if (tape_.full) return nullptr;
  const std::string_view looked_at = frame.view().substr(0, longest_explained);
  return add({.kind = kind, .peer = peer, .number = std::hash<std::string_view>()(looked_at)},
             looked_at.size());
}

void Reel::add_state(std::uint64_t applied, std::string says) {
  if (says == state_ && applied == applied_) return;
  state_ = says;
  applied_ = applied;
  add({.kind = Take::Kind::state, .number = applied, .says = std::move(says)});
}

void Reel::rewind() {
  for (Take& take : tape_.takes) take.at = {};
}

dashboard::Tape Reel::finish() {
  add({.kind = Take::Kind::durable});  // tells how long the tape ran
  return std::move(tape_);
}

}  // namespace quorate::server
