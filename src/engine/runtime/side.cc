#include "runtime/side.h"

#include <exception>
#include <utility>

#include <pthread.h>

#include "runtime/reactors.h"
#include "runtime/time_slice.h"

namespace quorate::runtime {

Side::Side(node::Node& node, RealIo& home, Reactors& reactors)
    : Reactor(own_context),
      home_(home),
      reactors_(reactors),
      own_desk_(home.log(), own_context, telling(node)),
      lane_(node, *this) {
  attach(node, own_desk_, home.background());
}

void Side::start(Meeting& meeting) {
  meeting.join(member());
  thread_ = std::thread([this, &meeting] {
    ::pthread_setname_np(::pthread_self(), "reactor");
    reactors_.work_here(*this, lane_);
    try {
      run(meeting);
    } catch (...) {  // of a state machine, say: whoever runs the node hears of it
      thrown_ = std::current_exception();
      home_.post([thrown = thrown_] { std::rethrow_exception(thrown); });
    }
    meeting.leave(member());
  });
}

void Side::ask_to_stop() {
  post([this] { stopping_ = true; });
}

void Side::join() {
  if (thread_.joinable()) thread_.join();
  detach();
}

void Side::run(Meeting& meeting) {
  prefer_short_turns();
  wake();
  while (!stopping_) {
    meeting.between(member());
    take_input(lane_, meeting, asking_ ? std::nullopt : timers().next());
    look_at_timers();
    end_turn([this] {
      const bool more = lane_.turn();
      send_frames();
      return more;
    });
  }
}

// Sockets before timers, here too: the heartbeat that would prevent a time-out may wait at the home reactor.
void Side::look_at_timers() {
  if (const auto upto = std::exchange(heard_, std::nullopt)) {
    asking_ = false;
    fire_timers(*upto);
  }
  const Instant moment = now();
  if (asking_ || !timers().any_due(moment)) return;
  asking_ = true;
  reactors_.after_input([this, moment] { post([this, moment] { heard_ = moment; }); });
}

void Side::send_frames() {
  if (outbox_.empty()) return;
  reactors_.errand([&home = home_, frames = std::exchange(outbox_, {})]() mutable {
    for (auto& [to, group, frame] : frames) home.send(to, group, std::move(frame));
  });
}

// The home reactor may be waiting for the very work that is announced.
void Side::announce(KeyspaceId channel, const Bytes& word) {
  reactors_.errand([&home = home_, channel, word] { home.links().announce(channel, word); }, true);
}

}  // namespace quorate::runtime
