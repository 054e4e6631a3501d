// One node of a cluster that replicates your state machine. Link quorate::quorate.
//
//   auto node = quorate::Node::open({.id = 1, .directory = "data", .members = {{1, "127.0.0.1:7101"}}},
//                                   [] { return std::make_unique<Counter>(); });
//   if (node) quorate::Result<std::string> sum = node->propose("40");
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "quorate/state_machine.h"

namespace quorate {

struct Error {
  enum class Code : std::uint8_t {
    invalid,      // Nothing happened, and the same call will fail again.
    unavailable,  // Nothing happened. Try again later: there was no leader, or too much was under way.
    timed_out,    // The outcome is unknown. The call may have taken effect, or may still do so.
    stopped,      // This node has stopped. The outcome of a call that was under way is unknown.
  };
  Code code = Code::invalid;
  std::string message;  // the cause, for people
};

template <class T = void>
using Result = std::expected<T, Error>;

// Gets the result of a request, exactly once. It runs on the node's thread, so it must be short and must not
// wait. It may start further requests with the calls that end in _then. Once the node has stopped, it runs at
// once on the caller's thread.
template <class T = void>
using Completion = std::move_only_function<void(Result<T>)>;

// The address of each node by its id. An address is "host:port" or "[IPv6]:port".
using Addresses = std::map<std::uint64_t, std::string>;

struct NodeOptions {
  // The id of this node: a key of `members`, and not 0. The id of a removed node can not be used again.
  std::uint64_t id = 0;
  // Holds the log and the state. The node creates the directory and locks it.
  std::string directory = {};
  // The founders of the cluster, the same at each of them. Later starts take the members from the log.
  Addresses members = {};
  // True for a node that is no founder: see Node::add_member(). `members` then lists this node and the
  // others.
  bool join = false;
  // The address to listen on. Empty: the address of this node in `members`.
  std::string listen = {};
  // Identifies the cluster; not 0. A node refuses peers and directories of another cluster.
  std::uint64_t cluster = 1;
  // Names the state in the directory and in log lines. It is the same at all nodes, and never changes.
  std::string keyspace = "state";
  // "raft", "multi_paxos", "zab" or "paxos". It is the same at all nodes and at every start.
  // "auto" begins with "raft", and lets the leader choose once all nodes say so (docs/guide/far-apart.md).
  // "pbft" and "hotstuff" survive f lying nodes out of 3f+1. With them, the calls that change members or
  // leader are `invalid`.
  std::string protocol = "raft";
  // A follower waits at least this long for its leader before an election. Choose ten round trips or more.
  // The leader sends five heartbeats in that time.
  std::chrono::milliseconds election_timeout{500};
  // A call without an outcome fails after this time.
  std::chrono::milliseconds request_timeout{5000};
  // PEM files for mutual TLS between the nodes: all three, or none. Without them the traffic is plain, and
  // any program that reaches the port can act as a peer.
  std::string certificate_file = {};  // of this node, valid for the host in its address
  std::string key_file = {};          // the private key of that certificate, without a password
  std::string ca_file = {};           // the authority that signs the certificates of all nodes
  // For nodes that are far apart (docs/guide/far-apart.md).
  // Time-outs follow the links, and `election_timeout` is their least. The leader moves to the writers.
  bool adaptive = false;
  std::string region = {};     // a label. With it the leader moves to the writers, too
  std::uint32_t priority = 0;  // 0 to 1000; the node with the highest one leads
  // It votes, keeps no state and never keeps the lead. Commands and reads at it are `invalid`. It needs
  // "raft", "multi_paxos" or "zab".
  bool witness = false;
  // Called when this node has become the leader and has executed every command of earlier leaders. Both
  // callbacks run on the node's thread, under the rules of a Completion, and they alternate.
  std::function<void(std::uint64_t term)> on_leader_start = {};
  // Called when this node learns that it does not lead any more, or stops. Another node may have begun to
  // lead before that, so fence work outside of the state machine with the term.
  std::function<void()> on_leader_stop = {};
};

enum class Consistency : std::uint8_t {
  linearizable,  // Sees every command that finished before the read began. Needs a majority.
  lease,         // The same with fewer messages, if the speeds of the clocks differ by less than 1 %.
  // Sees what this node has executed, which may be old. It needs no other node, except that a node which has
  // crashed or just joined must have caught up with a majority once.
  local,
};

// The view of one node. It may be out of date.
struct NodeStatus {
  std::uint64_t leader = 0;   // 0: this node knows of none
  std::uint64_t applied = 0;  // the index of the last executed log entry; an entry holds many commands
  std::string protocol;
  Addresses voters;
  Addresses learners;  // they receive all commands and have no vote
};

// A node runs on threads of its own, and logs through spdlog's default logger. Any thread may call it, except
// from within the state machine. Every call works at every member: a follower forwards it to the leader.
//
// Each request has two forms. NAME() blocks. NAME_async() returns a future at once. The future always becomes
// ready and never throws. Dropping it neither blocks nor cancels the request. Commands and reads have a third
// form, NAME_then(), which returns at once and calls a Completion.
class Node {
 public:
  static constexpr std::size_t max_command_bytes = 4U << 20U;

  // Recovers what `options.directory` holds and starts the node. It does not wait for other nodes.
  // `make` creates the state machine. A bad option, a port in use or an unusable directory is `invalid`.
  [[nodiscard]] static Result<Node> open(const NodeOptions& options, MakeStateMachine make);

  // A moved-from node can only be assigned to or destroyed. The destructor stops the node.
  Node(Node&& other) noexcept;
  Node& operator=(Node&& other) noexcept;
  ~Node();

  // Replicates `command` and returns the result of StateMachine::execute(). On success the command is on the
  // disks of a majority, and has taken effect exactly once, even if the node had to send it again.
  // After `timed_out` or `stopped` it takes effect once or never. A second call is a second command: put an
  // id into commands that you retry. Commands of one node take effect in the order of the calls.
  [[nodiscard]] Result<std::string> propose(std::string command) {
    return propose_async(std::move(command)).get();
  }
  std::future<Result<std::string>> propose_async(std::string command);
  void propose_then(std::string command, Completion<std::string> done);

  // Returns StateMachine::answer() for `query`, from a state as fresh as `consistency` demands.
  [[nodiscard]] Result<std::string> read(std::string query,
                                         Consistency consistency = Consistency::linearizable) {
    return read_async(std::move(query), consistency).get();
  }
  std::future<Result<std::string>> read_async(std::string query,
                                              Consistency consistency = Consistency::linearizable);
  void read_then(std::string query, Consistency consistency, Completion<std::string> done);

  // Reads at this node, once it has executed the log up to `index`. Needs no majority. Pass
  // NodeStatus::applied of the node that a client used last: the client then sees its own writes, and never
  // an older state.
  [[nodiscard]] Result<std::string> read_from(std::uint64_t index, std::string query) {
    return read_from_async(index, std::move(query)).get();
  }
  std::future<Result<std::string>> read_from_async(std::uint64_t index, std::string query);

  // Sees every command that finished `stale` before the call, or earlier. It mostly needs no other node. It
  // rests on the speeds of the clocks, as Consistency::lease does.
  [[nodiscard]] Result<std::string> read_stale(std::chrono::milliseconds stale, std::string query) {
    return read_stale_async(stale, std::move(query)).get();
  }
  std::future<Result<std::string>> read_stale_async(std::chrono::milliseconds stale, std::string query);

  // Asks no other node. If this node has stopped by itself, as after a disk failure, the error says why.
  [[nodiscard]] Result<NodeStatus> status() { return status_async().get(); }
  std::future<Result<NodeStatus>> status_async();

  // Adds node `id` at `address` as a learner. Open that node with NodeOptions::join, then promote it.
  [[nodiscard]] Result<> add_member(std::uint64_t id, std::string address) {
    return add_member_async(id, std::move(address)).get();
  }
  std::future<Result<>> add_member_async(std::uint64_t id, std::string address);

  // Gives learner `id` a vote. The call is `unavailable` until the learner has caught up.
  [[nodiscard]] Result<> promote_member(std::uint64_t id) { return promote_member_async(id).get(); }
  std::future<Result<>> promote_member_async(std::uint64_t id);

  // Removes member `id` for good. That node stops when it learns of its removal.
  [[nodiscard]] Result<> remove_member(std::uint64_t id) { return remove_member_async(id).get(); }
  std::future<Result<>> remove_member_async(std::uint64_t id);

  // Makes voter `id` the leader. Call it before you stop a leader, and clients wait for no election.
  [[nodiscard]] Result<> move_leader(std::uint64_t id) { return move_leader_async(id).get(); }
  std::future<Result<>> move_leader_async(std::uint64_t id);

  // Finishes open requests with `stopped`, flushes the state, and frees port and directory. It blocks until
  // that is done. A second call does nothing.
  void stop();

 private:
  class Running;
  explicit Node(std::unique_ptr<Running> running);

  std::unique_ptr<Running> running_;
};

}  // namespace quorate
