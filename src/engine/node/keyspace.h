// One keyspace of a running node: a replica as a group.
//
// Calls are made on the thread of its lane (lane.h), and so are their completions. A call made from within a
// completion is carried out after it, since a replica is never entered twice.
//
// The home lane may make any call too, and other lanes those that only look. That stops all lanes for a
// moment. The completion of a request runs on the lane that made it.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/ids.h"
#include "core/replicated_log.h"
#include "node/config.h"
#include "node/group.h"
#include "node/lane.h"
#include "node/nap.h"
#include "node/tap.h"
#include "replica/replica.h"
#include "storage/engine.h"

namespace quorate::node {

class Node;
class Probe;

class Keyspace final : public Group, private replica::Host {
 public:
  // It belongs to the lane that makes it. Chance comes from the node's Io, so the seed is not used.
  Keyspace(Node& node, KeyspaceConfig config, std::unique_ptr<storage::EngineHome> home,
           std::unique_ptr<storage::Engine> live, Recovered recovered, std::uint64_t seed = 0);
  ~Keyspace() override;

  // `stream`: see replica::Replica.
  void propose(Bytes command, replica::Done done, std::uint64_t stream = 0);
  void read(replicated_log::ReadMode mode, replica::ReadDone done);
  void read_from(Index index, replica::ReadDone done);
  void read_local(replica::ReadDone done);  // at once if replayed(), or else as a linearizable read
  void read_stale(Duration stale, replica::ReadDone done);
  void reconfigure(std::vector<Member> base, std::vector<Member> members, replica::Done done);
  void transfer(NodeId to, replica::Done done);
  void change_protocol(std::string protocol, replica::GenerationDone done);
  void certify(replica::CertifyDone done);
  void prove(Bytes command, replica::ProveDone done);

  [[nodiscard]] const std::string& name() const { return config_.name; }
  [[nodiscard]] const std::string& model_name() const { return config_.model_name; }
  [[nodiscard]] const std::string& protocol_name() const { return claimed().replica_->generation().protocol; }
  [[nodiscard]] const replica::Generation& generation() const { return claimed().replica_->generation(); }
  [[nodiscard]] KeyspaceId id() const { return id_; }
  [[nodiscard]] NodeId self() const { return config_.settings.self; }  // as a member: the node, or a seat
  [[nodiscard]] bool seated() const { return !config_.seat.none(); }
  [[nodiscard]] const replicated_log::Settings& settings() const { return config_.settings; }
  [[nodiscard]] Lane& lane() const { return lane_; }
  // Commands and reads, since it was opened.
  [[nodiscard]] std::uint64_t requests() const { return claimed().requests_; }
  [[nodiscard]] replica::Replica::Status status() const { return claimed().replica_->status(); }
  [[nodiscard]] models::Model& model() { return claimed().replica_->model(); }
  [[nodiscard]] storage::Engine& engine() { return claimed().replica_->engine(); }
  // False while a command is half done: see replica::Replica.
  [[nodiscard]] bool settled() const { return claimed().replica_->settled(); }
  void when_settled(std::move_only_function<void()> call) {
    claimed().replica_->when_settled(std::move(call));
  }
  // As last told by the protocol; cheaper than status().
  [[nodiscard]] NodeId leader() const { return claimed().leader_; }
  [[nodiscard]] Epoch epoch() const { return claimed().epoch_; }
  [[nodiscard]] bool byzantine() const { return claimed().replica_->byzantine(); }  // see replica::Replica
  [[nodiscard]] bool may_lie_under(const std::string& protocol) const;              // its members
  [[nodiscard]] std::vector<NodeId> counting() const { return claimed().replica_->counting(); }
  [[nodiscard]] bool learner() const { return claimed().learner_; }
  [[nodiscard]] bool untouched() const { return claimed().untouched_; }  // no entry, and never a vote
  [[nodiscard]] bool removed(NodeId node) const { return claimed().replica_->removed(node); }
  [[nodiscard]] bool once_removed(NodeId node) const { return claimed().replica_->once_removed(node); }
  // A command of that node was executed, ever.
  [[nodiscard]] bool has_session(NodeId node) const { return claimed().replica_->has_session(node); }
  // Whether the state is at least as new as any that this member has shown to a client. Until then nothing
  // may be read from it, and no rights judged by it. After a crash, and at a member that has just joined,
  // that takes one read which a quorum confirms. The keyspace asks for that read by itself.
  [[nodiscard]] bool replayed() const { return claimed().replica_->applied() >= shown_before_; }
  // Whether the state has everything that the log held when the node started.
  [[nodiscard]] bool applied_recovered_log() const { return claimed().replica_->applied() >= recovered_end_; }

  // Called on each change of leader, from within the replica: it must not wait for anything.
  void on_leader_changed(std::function<void()> call) { claimed().leader_observer_ = std::move(call); }
  // Called about twice a second, unless the keyspace sleeps.
  void on_tend(std::function<void()> call) { claimed().tender_ = std::move(call); }

  // Hears of entries on their way to the disk. It must not ask anything of the keyspace.
  struct LogWatcher {
    virtual ~LogWatcher() = default;
    virtual void writing(Ticket ticket, const AppendEntries& append) = 0;
    virtual void durable(Ticket upto) = 0;
  };
  void watch_log(LogWatcher* watcher) { claimed().log_watcher_ = watcher; }           // null: nobody
  void attach(std::shared_ptr<Probe> probe) { claimed().probe_ = std::move(probe); }  // see probe.h
  [[nodiscard]] Probe* probe() const { return claimed().probe_.get(); }

  // The limit of a request, and so of a row. Nobody knows before a read whether it meets a large row: where
  // there may be any, this node always says that it is busy (busy.h).
  void allow_requests_of(std::size_t bytes) { claimed().largest_request_ = bytes; }

  // Sleep (nap.h). The pool has the members fall asleep together. One wakes when it is asked for anything,
  // and when it has anything to send, write or apply.
  [[nodiscard]] bool asleep() const { return claimed().nap_ && nap_->asleep(); }
  [[nodiscard]] bool drowsy(Duration quiet_for) const;  // it may sleep, and so long nothing has happened
  void sleep();
  void wake(Duration most = Duration::max());  // no timer runs for longer than that

  // To look at. Whatever is asked of it must go through the calls above.
  [[nodiscard]] replica::Replica& replica() { return *claimed().replica_; }

  // For the node.
  [[nodiscard]] bool apart() const;  // it tells its lane when it wants a turn
  void start() override;
  void receive(NodeId from, const Bytes& frame) override;
  void timer(TimerId id) override;
  void persisted(Ticket upto) override;
  [[nodiscard]] std::uint64_t bytes_unflushed();
  void link_lost(NodeId peer);
  void tend();           // now and then
  void checkpoint();     // what this keyspace holds of the log is to be cut
  bool turn() override;  // proposes what came in; true if there is more to do at once
  void close() override;

 private:
  [[nodiscard]] const Keyspace& claimed() const { return lane_.claim(), *this; }
  [[nodiscard]] Keyspace& claimed() { return lane_.claim(), *this; }
  template <class F>
  void enter(F&& call);  // with the Env of the moment, or later if within the replica

  void asked(std::size_t bytes = 0);
  void active();
  [[nodiscard]] Index index_shown_before() const;
  void confirm_state();

  void send(NodeId to, Bytes frame) override;
  void persist(Ticket ticket, std::vector<Write> writes) override;
  void applying() override;
  void set_timer(TimerId id, Instant at) override;
  void cancel_timer(TimerId id) override;
  void flush_state(Index upto) override;
  void await_flush() override;
  void flush_later(Index upto);
  void say(Tap::Level level, const std::string& words);
  void halt(const std::string& reason) override;
  void warn(const std::string& what) override;
  void leader_changed(NodeId leader, Epoch epoch) override;
  void membership_changed(const Membership& membership) override;
  void generation_changed(const replica::Generation& generation) override;
  [[nodiscard]] std::string key_of(NodeId member) const override;
  void key_agreed(NodeId member, const std::string& key) override;
  void handling(std::size_t bytes) override;
  [[nodiscard]] std::expected<void, std::string> all_able(const std::string& ability) const override;
  void inform(const std::string& what) override { say(Tap::Level::info, what); }
  bool work(std::move_only_function<void()> job, std::move_only_function<void(Env&)> done) override;

  Node& node_;
  Lane& lane_;
  KeyspaceConfig config_;
  KeyspaceId id_;
  std::shared_ptr<Probe> probe_;  // it outlives the completions that the replica holds
  std::unique_ptr<storage::EngineHome> home_;
  Index recovered_end_;
  Index shown_before_;  // the highest index if it is not known
  bool confirming_ = false;
  std::unique_ptr<replica::Replica> replica_;
  bool inside_ = false;
  bool dirty_ = false;  // something happened since the last turn
  std::deque<std::move_only_function<void(Env&)>> deferred_;
  std::function<void()> leader_observer_;
  std::function<void()> tender_;
  LogWatcher* log_watcher_ = nullptr;
  NodeId leader_;
  Epoch epoch_;
  std::optional<Index> flush_due_;  // put off, for lack of space
  bool flush_waits_ = false;
  bool learner_ = false;
  bool untouched_ = false;
  std::size_t largest_request_ = 0;
  std::uint64_t requests_ = 0;
  bool closed_ = false;
  bool stirred_ = false;  // its lane knows that it wants a turn
  std::optional<Nap> nap_;
  std::uint64_t unflushed_asleep_ = 0;  // at most; thousands of engines are not asked at each look
  Instant active_at_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();  // a flush may end behind this keyspace
};

using Keyspaces = std::map<KeyspaceId, Keyspace*>;

}  // namespace quorate::node
