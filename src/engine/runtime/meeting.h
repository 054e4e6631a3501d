// Lets one of a node's reactors stop all others for a moment. They stop between two pieces of work.
//
// Two may want that at once, each in the middle of its work. Then the side reactor goes first, because it
// only looks. The home reactor changes things, so it waits until every other one is between two pieces.
#pragma once

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <mutex>
#include <vector>

namespace quorate::runtime {

class Meeting {
 public:
  struct Member {  // a thread
    bool home = false;
    std::function<void()> wake{};     // it is to call between() soon; from any thread
    std::function<void()> errands{};  // of the home reactor: what must not wait while it does; see nudge()
    bool hosts = false;               // the others stand still for it
  };

  void join(Member& member);  // before its thread does any work; it then calls between() first
  void leave(Member& member);

  void gather(Member& member);
  // Ends its own meeting, and sits through those of others.
  void between(Member& member) {
    if (wanted_.load(std::memory_order_acquire)) attend(member);
  }
  void nudge();  // the home reactor has errands

 private:
  void attend(Member& member);
  void close(Member& member);  // with the lock

  std::mutex mutex_;
  std::condition_variable changed_;
  std::vector<Member*> members_;
  std::atomic<bool> wanted_ = false;  // somebody hosts, or waits to
  bool hosted_ = false;
  bool nudged_ = false;
  std::size_t waiting_ = 0;  // to host
  std::size_t sides_waiting_ = 0;
  std::size_t seated_ = 0;  // for this meeting
  std::uint64_t held_ = 0;  // meetings, ever
};

}  // namespace quorate::runtime
