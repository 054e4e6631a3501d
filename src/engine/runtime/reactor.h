// What every reactor of a real node has: a loop of turns, a clock, timers, and a desk at the log. It is the
// Io of one lane. RealIo is the home reactor, and Side any other.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include <boost/asio/io_context.hpp>

#include "node/node.h"
#include "runtime/background.h"
#include "runtime/clock.h"
#include "runtime/log_writer.h"
#include "runtime/meeting.h"
#include "runtime/timers.h"

namespace quorate::runtime {

class Reactor : public node::Io {
 public:
  [[nodiscard]] static Reactor& of(const node::Lane& lane) { return static_cast<Reactor&>(lane.io()); }

  [[nodiscard]] boost::asio::io_context& context() { return context_; }
  [[nodiscard]] Timers& timers() { return timers_; }
  [[nodiscard]] Meeting::Member& member() { return member_; }
  void post(node::Crew::Call call);  // from any thread; it is dropped once the node has stopped

  // The steps of a turn.
  void take_input(node::Lane& lane, Meeting& meeting, std::optional<Instant> until);
  void fire_timers(Instant upto);
  template <class Turn>
  void end_turn(Turn turn);  // which sends its frames, and tells whether there is more to do

  [[nodiscard]] Env env() final { return {now(), rng_}; }
  void wake() final;
  void append(KeyspaceId group, Ticket ticket, std::vector<Write> writes) final {
    desk_->stage(group, ticket, std::move(writes));
  }
  void write_log() final { desk_->hand_over(); }
  void hand_over_log() final { desk_->give(); }
  void set_timer(KeyspaceId group, TimerId id, Instant at) final { timers_.set({group, id}, at); }
  void cancel_timer(KeyspaceId group, TimerId id) final { timers_.cancel({group, id}); }
  void flush(KeyspaceId group, Index upto, storage::Engine& state, Flushed done) final;
  void end_flush(KeyspaceId group) final;
  void work(KeyspaceId group, Work job, Work done) final;

 protected:
  explicit Reactor(boost::asio::io_context& context);

  [[nodiscard]] static std::move_only_function<void(const LogWriter::Durable&)> telling(node::Node& node);
  void attach(node::Node& node, LogWriter::Desk& desk, Background& background);
  void detach() { *attached_ = false; }
  [[nodiscard]] node::Node& node() { return *node_; }

 private:
  boost::asio::io_context& context_;
  Meeting::Member member_;
  node::Node* node_ = nullptr;
  LogWriter::Desk* desk_ = nullptr;
  Background* slow_work_ = nullptr;
  const std::shared_ptr<bool> attached_ = std::make_shared<bool>(false);
  Rng rng_;
  Timers timers_;
  std::multiset<KeyspaceId> flushing_;
  bool busy_ = false;  // a group has more to do without waiting
};

// Messages before the log: the followers' flushes run beside this node's own.
template <class Turn>
void Reactor::end_turn(Turn turn) {
  constexpr int rounds = 4;  // what waited for the log may write to it again
  for (int round = 0; round < rounds; ++round) {
    busy_ = turn();
    if (!desk_->submit()) return;
  }
  busy_ = true;
}

}  // namespace quorate::runtime
