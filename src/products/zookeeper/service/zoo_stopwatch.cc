#include "zookeeper/service/zoo_stopwatch.h"

#include <algorithm>
#include <utility>

namespace quorate::server {
namespace {

double milliseconds_in(std::chrono::steady_clock::duration time) {
  return std::chrono::duration<double, std::milli>(time).count();
}

}  // namespace

ZooStopwatch::ZooStopwatch(const Served& served, api::zookeeper::Port& port)
    : served_(served),
      port_(port),
      model_(static_cast<models::znode::ZnodeModel&>(served.keyspace.model())),
      proposals_(served.keyspace, port.counts.arrivals),
      retry_(served.io()) {
  model_.progress = this;
  note_replay();
}

ZooStopwatch::~ZooStopwatch() { model_.progress = nullptr; }

void ZooStopwatch::applying(Index entry, std::optional<std::int64_t> asked) {
  using api::zookeeper::Role;
  if (replaying_ && !batch_since_) batch_since_ = Clock::now();
  proposals_.applying(entry);
  if (!role_ || !asked) return;
  asked_.push_back(*asked);
  if (members_at_ != served_.keyspace.replica().membership_index()) note_role();
  if (role_ == Role::standalone) return;
  auto& arrivals = port_.counts.arrivals;
  note_latency(role_ == Role::leader ? arrivals.quorum_acks : arrivals.commits, *asked, committed_at(entry));
  if (role_ != Role::observer) proposals_.count(*asked, role_ == Role::follower);
}

// A replica applies at once what it learns to be committed. With a backlog it applies some in each turn, so
// a commit is seen here a turn late at most.
std::int64_t ZooStopwatch::committed_at(Index entry) {
  const Index committed = std::max(entry, served_.keyspace.replica().committed());
  if (commits_.empty() || commits_.back().upto < committed)
    commits_.push_back({committed, api::zookeeper::wall_clock()});
  commits_.erase(commits_.begin(),
                 std::ranges::find_if(commits_, [&](const Commit& commit) { return commit.upto >= entry; }));
  return commits_.front().seen;
}

void ZooStopwatch::applied() {
  if (replaying_) note_replay();
  if (asked_.empty()) return;
  const std::int64_t now = api::zookeeper::wall_clock();
  for (const std::int64_t asked : asked_) note_latency(port_.counts.arrivals.applied, asked, now);
  asked_.clear();
}

// The wait for a leader, who tells what of the log counts, is no part of the time.
void ZooStopwatch::note_replay() {
  if (batch_since_) replay_time_ += Clock::now() - *batch_since_;
  batch_since_.reset();
  if (!served_.keyspace.applied_recovered_log()) return;
  replaying_ = false;
  auto& arrivals = port_.counts.arrivals;
  arrivals.replayed.note(static_cast<double>(model_.statistics().applied.changes));
  arrivals.replay.note(milliseconds_in(replay_time_));
  arrivals.start.note(milliseconds_in(served_.opened_in + replay_time_));
}

void ZooStopwatch::leader_changed() {
  role_.reset();
  model_.namespaces.counts_refusals = false;
  term_ = std::make_shared<bool>();
  if (!served_.keyspace.leader().none()) await_sync(Clock::now());
}

// A read barrier ends when this server has applied all that the leader had committed.
void ZooStopwatch::await_sync(Clock::time_point since) {
  const auto done = [this, since, term = std::weak_ptr(term_)](const replica::Outcome<Index>& outcome) {
    if (term.expired()) return;
    if (outcome) return synced(since);
    if (outcome.error() == replica::Failure::stopping) return;
    retry_.expires_after(std::chrono::milliseconds(100));
    retry_.async_wait([this, since, term](boost::system::error_code error) {
      if (!error && !term.expired()) await_sync(since);
    });
  };
  served_.keyspace.read(replicated_log::ReadMode::quorum, done);
}

void ZooStopwatch::synced(Clock::time_point since) {
  note_role();
  const bool leads = served_.keyspace.leader() == served_.keyspace.self();
  model_.namespaces.counts_refusals = leads;
  if (leads) return;
  auto& arrivals = port_.counts.arrivals;
  (served_.keyspace.learner() ? arrivals.observer_syncs : arrivals.follower_syncs)
      .note(milliseconds_in(Clock::now() - since));
}

void ZooStopwatch::note_role() {
  role_ = port_.backend().standing().role;
  members_at_ = served_.keyspace.replica().membership_index();
}

}  // namespace quorate::server
