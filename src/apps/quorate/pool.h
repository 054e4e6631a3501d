// One node of a pool: machines that come and go, and keyspaces that are created at run time. Each keyspace
// replicates one of your state machines on some of the nodes. Link quorate::quorate.
//
//   auto pool = quorate::Pool::open({.name = "a", .directory = "data", .founders = {{"a",
//   "127.0.0.1:7101"}}},
//                                   {{"counter", [] { return std::make_unique<Counter>(); }}});
//   if (pool && pool->create({.name = "visits", .machine = "counter"})) auto sum = pool->propose("visits",
//   "40");
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "quorate/node.h"

namespace quorate {

struct PoolOptions {
  // Of this node: 1 to 64 letters, digits, '-', '_' and '.'. A new node that has the name or the address of a
  // dead one takes its place.
  std::string name = {};
  // Holds the log and the states. The node creates the directory and locks it.
  std::string directory = {};
  // For the first nodes: the address of each by its name, this node included. It is the same at each of them,
  // and at every start. A founder that has lost its directory must come back by `seeds`.
  std::map<std::string, std::string> founders = {};
  // For any later node: where the others reach it, some of them as "host:port,host:port", and what
  // Pool::token() gives. With TLS the certificate is enough. Only the first start asks the seeds.
  std::string address = {};
  std::string seeds = {};
  std::string token = {};
  std::chrono::milliseconds join_timeout{30'000};
  // The address to listen on. Empty: that at which the node is reached.
  std::string listen = {};
  // What fails together. The replicas of a keyspace go to as many zones as there are.
  std::string zone = {};
  // Identifies the pool of the founders; not 0.
  std::uint64_t cluster = 1;
  // Keyspaces are spread over so many threads. Each state machine still gets one call at a time.
  std::size_t cores = 1;
  // The replicas of a node that has been dead so long are built on spare nodes. 0: never.
  std::chrono::milliseconds rebuild_after{300'000};
  // These are as in NodeOptions. `election_timeout` is the same at all founders, and holds for the whole
  // pool.
  std::chrono::milliseconds election_timeout{500};
  std::chrono::milliseconds request_timeout{5000};
  std::string certificate_file = {};
  std::string key_file = {};
  std::string ca_file = {};
  // These too. `adaptive` is the same at all founders, and holds for the whole pool. A witness gets replicas
  // where its zone has none, and passes commands and reads on.
  bool adaptive = false;
  std::string region = {};
  std::uint32_t priority = 0;
  bool witness = false;
};

// The kinds of state machine, by a name of your choice. Every node must have all that keyspaces use.
using StateMachines = std::map<std::string, MakeStateMachine>;

struct KeyspaceOptions {
  std::string name = {};          // 1 to 64 letters, digits, '-' and '_'
  std::string machine = {};       // a key of StateMachines
  std::string protocol = "raft";  // or "multi_paxos", "zab", "paxos": a pool trusts its nodes
  std::uint32_t replicas = 0;     // at most 9; 0: three, or as many as there are nodes
};

struct Usage {
  std::uint64_t bytes = 0;  // of the keys and values in a keyspace's store
  std::uint64_t quota = 0;  // 0: none
};

// The view of one node. It needs no majority, and may be out of date.
struct PoolStatus {
  struct Member {
    std::string zone;
    std::string address;
    bool alive = false;
    bool takes_replicas = false;  // it neither drains nor leaves
    std::size_t replicas = 0;     // those of the pool's own directory too. A drained node has none
  };
  struct Keyspace {
    KeyspaceOptions options;         // with the protocol that runs now
    std::vector<std::string> nodes;  // that have a replica with a vote
    std::string leader;              // empty: no node has said so
    bool moving = false;
  };
  std::map<std::string, Member> nodes;
  std::map<std::string, Keyspace> keyspaces;
};

// As a Node, it runs on threads of its own, and any thread may call it, except from within a state machine.
// Every call works at every node, also at one without a replica of the keyspace. Calls block, but for those
// that return a future. A change of the pool that is `timed_out` may still come.
class Pool {
 public:
  // Recovers what `options.directory` holds and starts the node. A new node with `seeds` waits until it is
  // let in. No other node waits.
  [[nodiscard]] static Result<Pool> open(const PoolOptions& options, StateMachines machines);

  Pool(Pool&& other) noexcept;
  Pool& operator=(Pool&& other) noexcept;
  ~Pool();

  // As in Node, with one difference: commands that are under way together take effect in any order.
  [[nodiscard]] Result<std::string> propose(std::string keyspace, std::string command) {
    return propose_async(std::move(keyspace), std::move(command)).get();
  }
  std::future<Result<std::string>> propose_async(std::string keyspace, std::string command);
  [[nodiscard]] Result<std::string> read(std::string keyspace, std::string query,
                                         Consistency consistency = Consistency::linearizable) {
    return read_async(std::move(keyspace), std::move(query), consistency).get();
  }
  std::future<Result<std::string>> read_async(std::string keyspace, std::string query,
                                              Consistency consistency = Consistency::linearizable);

  // As in Node. A node without a replica of the keyspace makes a linearizable read at one that has it.
  [[nodiscard]] Result<std::string> read_stale(std::string keyspace, std::chrono::milliseconds stale,
                                               std::string query) {
    return read_stale_async(std::move(keyspace), stale, std::move(query)).get();
  }
  std::future<Result<std::string>> read_stale_async(std::string keyspace, std::chrono::milliseconds stale,
                                                    std::string query);

  // Creates an empty keyspace. The pool chooses its nodes.
  [[nodiscard]] Result<> create(const KeyspaceOptions& keyspace);
  // Erases a keyspace at all nodes.
  [[nodiscard]] Result<> drop(const std::string& keyspace);
  // These two return once the wish is recorded. The keyspace serves while it follows.
  [[nodiscard]] Result<> set_replicas(const std::string& keyspace, std::uint32_t replicas);
  [[nodiscard]] Result<> set_protocol(const std::string& keyspace, const std::string& protocol);
  // From now on a command that grows the store beyond `bytes` is taken back, and is `invalid`. One that does
  // not grow it always runs. 0: no quota. Both calls need a StateMachine, not a plain models::Model.
  [[nodiscard]] Result<> set_quota(const std::string& keyspace, std::uint64_t bytes);
  [[nodiscard]] Result<Usage> usage(const std::string& keyspace);

  // The secret that lets a node join. After a renewal the old one lets nobody in, and members stay.
  [[nodiscard]] Result<std::string> token(bool renew = false);
  // Moves all replicas off a node; lets them come back; takes the node out for good, be it alive or dead.
  // Each returns once the wish is recorded, and status() shows how far it is. A removed node stops.
  [[nodiscard]] Result<> drain(const std::string& node);
  [[nodiscard]] Result<> resume(const std::string& node);
  [[nodiscard]] Result<> remove(const std::string& node);
  [[nodiscard]] Result<PoolStatus> status();

  // Writes all keyspaces to one file, while they serve. Each is as it was at one moment of the call.
  [[nodiscard]] Result<> backup(const std::string& file);
  // Creates the keyspaces of such a file, in this pool or any other. Nothing happens if the file is damaged
  // or a name is taken. A keyspace is `unavailable` until it is whole; if the call fails, drop what it
  // created.
  [[nodiscard]] Result<> restore(const std::string& file);

  void stop();  // as Node::stop()

 private:
  class Running;
  explicit Pool(std::unique_ptr<Running> running);

  std::unique_ptr<Running> running_;
};

}  // namespace quorate
