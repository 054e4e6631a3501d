#include "runtime/reactor.h"

#include <boost/asio/post.hpp>

#include "runtime/links.h"

namespace quorate::runtime {

Reactor::Reactor(boost::asio::io_context& context)
    : context_(context), member_{.wake = [this] { wake(); }}, rng_(random_number()) {}

std::move_only_function<void(const LogWriter::Durable&)> Reactor::telling(node::Node& node) {
  return [&node](const LogWriter::Durable& durable) {
    for (const auto& [group, ticket] : durable) node.persisted(group, ticket);
  };
}

void Reactor::attach(node::Node& node, LogWriter::Desk& desk, Background& background) {
  node_ = &node;
  desk_ = &desk;
  slow_work_ = &background;
  *attached_ = true;
}

void Reactor::wake() {
  boost::asio::post(context_, [] {});
}

void Reactor::post(node::Crew::Call call) {
  boost::asio::post(context_, [attached = attached_, call = std::move(call)]() mutable {
    if (*attached) call();
  });
}

// Sockets before timers: after a pause of the process, the heartbeat that waits in a socket's buffer must be
// seen before the time-out that it would have prevented.
void Reactor::take_input(node::Lane& lane, Meeting& meeting, std::optional<Instant> until) {
  constexpr int completions_per_turn = 256;  // then their results go out
  int taken = 0;
  lane.begin_turn();
  if (!busy_)
    taken += static_cast<int>(until ? context_.run_one_until(to_steady(*until)) : context_.run_one());
  do {
    meeting.between(member_);
    lane.tell_if_busy();
  } while (taken++ < completions_per_turn && context_.poll_one() != 0);
}

void Reactor::fire_timers(Instant upto) {
  while (auto due = timers_.take_due(upto)) node_->timer(due->first, due->second);
}

void Reactor::flush(KeyspaceId group, Index /*upto*/, storage::Engine& state, Flushed done) {
  slow_work_->flush(state, context_,
                    [this, at = flushing_.insert(group), attached = attached_,
                     done = std::move(done)](const auto& flushed) mutable {
                      if (!*attached) return;
                      flushing_.erase(at);
                      done(flushed);
                    });
}

void Reactor::work(KeyspaceId /*group*/, Work job, Work done) {
  slow_work_->work(std::move(job), context_, [attached = attached_, done = std::move(done)]() mutable {
    if (*attached) done();
  });
}

// To drop one keyspace must not wait for the flush of another.
void Reactor::end_flush(KeyspaceId group) {
  if (flushing_.contains(group)) slow_work_->await_flushes();
}

}  // namespace quorate::runtime
