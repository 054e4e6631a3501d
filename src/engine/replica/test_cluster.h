// Whole replicas, with their logs and states, in simulated time.
#pragma once

#include <functional>
#include <set>
#include <sstream>

#include <gmock/gmock.h>

#include "replica/scripted.h"
#include "storage/memory_disk.h"
#include "storage/wal.h"
#include "storage/wal_salvage.h"

namespace quorate::replica::testing {

inline constexpr KeyspaceId keyspace{1};
inline constexpr Duration step = 1ms;  // a message, or a flush, takes so long

class Replicas;

class Machine final : public Host {
 public:
  Machine(Replicas& cluster, NodeId id) : cluster_(&cluster), id_(id) {}

  void start();
  void crash() {
    replica.reset();
    log_.reset();
    disk_.crash(rng_, storage::MemoryDisk::Survival::none);
    home_.crash();
    timers_.clear();
    inbox.clear();
    staged_.reset();
    flushing_.reset();
    jobs_.clear();
  }
  void begin_log_anew(std::vector<Write> writes) {  // while it is down
    ASSERT_TRUE(storage::Wal::begin_anew(disk_, log_config(), storage::wal::abandon(disk_).value(),
                                         {{keyspace, std::move(writes)}}));
  }
  [[nodiscard]] storage::EngineHome& home() { return home_; }
  [[nodiscard]] storage::WalConfig log_config() const {
    return {.segment_bytes = 1U << 20U, .cluster = ClusterId(1), .node = id_};
  }
  [[nodiscard]] auto open_log() {  // while it is down
    return storage::Wal::open(disk_, log_config());
  }
  void pass(Instant now);
  void pump() { replica->pump(env); }
  [[nodiscard]] std::string text() { return replica->model().query({}).str(); }

  void send(NodeId to, Bytes frame) override;
  void persist(Ticket ticket, std::vector<Write> writes) override {
    log_->append(keyspace, writes);
    staged_ = ticket;
  }
  void set_timer(TimerId id, Instant at) override { timers_[id] = at; }
  void cancel_timer(TimerId id) override { timers_.erase(id); }
  void flush_state(Index upto) override { flushing_ = {upto, replica->engine().begin_flush()}; }
  void await_flush() override {}
  void halt(const std::string& reason) override {
    halted = reason;
    if (judged) ADD_FAILURE() << "node " << id_.value << ": " << reason;
  }
  void warn(const std::string& what) override { warnings.push_back(what); }
  void leader_changed(NodeId, Epoch) override {}
  void membership_changed(const Membership&) override {}
  bool work(std::move_only_function<void()> job, std::move_only_function<void(Env&)> done) override {
    works = true;
    job();
    works = false;
    jobs_.push_back(std::move(done));
    return true;
  }
  [[nodiscard]] std::expected<void, std::string> all_able(const std::string& ability) const override {
    if (ability == lacked_ability) return std::unexpected("a member lacks " + ability);
    return {};
  }

  std::deque<std::pair<NodeId, Bytes>> inbox;
  std::unique_ptr<Replica> replica;
  bool judged = true;  // false for a traitor, or a member that was removed
  bool works = false;  // as on another thread
  std::string lacked_ability;
  std::string halted;
  std::vector<std::string> warnings;
  std::uint64_t flush_after = 100'000;

 private:
  Replicas* cluster_;
  NodeId id_;
  Rng rng_{id_.value};

 public:
  Env env{Instant(1s), rng_};

 private:
  storage::MemoryDisk disk_;
  storage::MemoryHome home_;
  std::unique_ptr<storage::Wal> log_;
  std::map<TimerId, Instant> timers_;
  std::optional<Ticket> staged_;
  std::optional<std::pair<Index, storage::Engine::FlushJob>> flushing_;
  std::vector<std::move_only_function<void(Env&)>> jobs_;  // what follows them
  std::uint64_t incarnation_ = 0;
};

class Replicas {
 public:
  using MakeModel = std::function<std::unique_ptr<models::Model>()>;
  Replicas(std::size_t count, std::function<void(Config&)> set_up,
           MakeModel model = std::make_unique<TextModel>, std::uint64_t its_seed = 0)
      : configure(std::move(set_up)), make_model(std::move(model)), seed(its_seed) {
    for (std::uint64_t id = 1; id <= count; ++id) {
      membership_.members.push_back({NodeId(id), Role::voter, {}});
      members_.push_back(std::make_unique<Machine>(*this, NodeId(id)));
    }
    for (auto& member : members_) member->start();
  }

  Machine& operator[](std::size_t i) { return *members_[i]; }
  void restart(std::size_t i) { members_[i]->start(); }
  void add() { members_.emplace_back(std::make_unique<Machine>(*this, NodeId(size() + 1)))->start(); }
  [[nodiscard]] std::size_t size() const { return members_.size(); }
  [[nodiscard]] Instant now() const { return now_; }
  [[nodiscard]] const Membership& membership() const { return membership_; }

  void deliver(NodeId from, NodeId to, Bytes frame) {
    if (to.value > size() || (passes && !passes(from, to, frame))) return;
    auto& target = *members_[to.value - 1];
    if (target.replica) target.inbox.emplace_back(from, std::move(frame));
  }

  // Each step, while `busy`, one of the members that are up is given a command.
  void pass(Duration duration, bool busy = true) {
    for (const Instant end = now_ + duration; now_ < end; now_ += step) {
      for (auto& member : members_) {
        if (member->replica) member->pass(now_);
      }
      if (busy && ++steps_ % steps_a_command == 0) propose();
    }
  }
  void change(std::size_t at, const std::string& protocol) {
    members_[at]->replica->change_protocol(members_[at]->env, protocol, [this](Outcome<Generation> outcome) {
      changes.push_back(outcome ? std::to_string(outcome->number) + " " + outcome->protocol
                                : to_string(outcome.error()));
    });
  }

  // All members have the same state, in which every acknowledged command is once, and no other is twice.
  void expect_whole() {
    pass(3s, false);
    Machine& first = **std::ranges::find_if(members_, [](const auto& member) { return member->judged; });
    for (auto& member : members_) {
      if (!member->judged) continue;
      ASSERT_TRUE(member->replica);
      EXPECT_EQ(member->text(), first.text());
      EXPECT_EQ(member->replica->generation(), first.replica->generation());
    }
    std::map<std::string, int> found;
    std::istringstream words(first.text());
    for (std::string word; words >> word;) ++found[word];
    for (const auto& [word, times] : found) EXPECT_EQ(times, 1) << word;
    for (const auto& word : acknowledged) EXPECT_TRUE(found.contains(word)) << word;
    EXPECT_GT(acknowledged.size(), 100U);
  }

  std::function<void(Config&)> configure;
  MakeModel make_model;
  std::uint64_t seed;
  std::function<bool(NodeId from, NodeId to, Bytes& frame)> passes;  // it may change the frame
  unsigned steps_a_command = 1;
  std::vector<std::string> acknowledged;
  std::vector<std::string> changes;  // how they ended
  int failed = 0;
  Duration longest_pause{};

 private:
  void propose() {
    Machine& member = *members_[++asked_ % members_.size()];
    if (!member.replica || !member.judged) return;
    const std::string word = "c" + std::to_string(asked_);
    member.replica->propose(member.env, Bytes::copy(word + " "), [this, word](const Outcome<Bytes>& outcome) {
      if (!outcome) return void(++failed);
      acknowledged.push_back(word);
      if (acknowledged.size() > 1) longest_pause = std::max(longest_pause, now_ - last_);
      last_ = now_;
    });
  }

  Membership membership_;
  std::vector<std::unique_ptr<Machine>> members_;
  Instant now_{2s};
  Instant last_;
  std::uint64_t asked_ = 0;
  std::uint64_t steps_ = 0;
};

inline void Machine::start() {
  auto opened = open_log();
  ASSERT_TRUE(opened) << opened.error().what;
  log_ = std::move(opened->wal);
  Recovered recovered = std::move(opened->keyspaces[keyspace]);
  auto live = Replica::recover_state(home_, recovered);
  ASSERT_TRUE(live) << live.error().what;
  Config config;
  config.self = id_;
  config.incarnation = ++incarnation_;
  config.flush_after_entries = flush_after;
  config.settings.self = id_;
  config.settings.initial = cluster_->membership();
  cluster_->configure(config);
  if (incarnation_ == 1) rng_ = Rng(id_.value + 100 * cluster_->seed);
  replica = std::make_unique<Replica>(config, *this, std::move(recovered), home_, std::move(*live),
                                      cluster_->make_model());
  replica->start(env);
}

inline void Machine::pass(Instant now) {
  env.now = now;
  if (const auto ticket = std::exchange(staged_, std::nullopt)) {
    const auto synced = log_->sync();
    ASSERT_TRUE(synced) << synced.error().what;
    replica->persisted(env, *ticket);
  }
  if (auto flush = std::exchange(flushing_, std::nullopt)) {
    ASSERT_TRUE(flush->second());
    replica->flushed(env, flush->first);
  }
  for (auto& done : std::exchange(jobs_, {})) done(env);
  for (auto& [from, frame] : std::exchange(inbox, {})) replica->receive(env, from, frame);
  for (;;) {
    const auto due = std::ranges::find_if(timers_, [&](const auto& timer) { return timer.second <= now; });
    if (due == timers_.end()) break;
    const TimerId id = due->first;
    timers_.erase(due);
    replica->timer(env, id);
  }
  replica->pump(env);
  if (const auto broken = replica->check_invariants(); broken && judged) ADD_FAILURE() << *broken;
}

inline void Machine::send(NodeId to, Bytes frame) { cluster_->deliver(id_, to, std::move(frame)); }

}  // namespace quorate::replica::testing
