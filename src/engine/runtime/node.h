// A node (node/node.h) on a real machine: one reactor thread drives all its groups, one thread writes the
// log, and others do slow work. Servers and library users build on this.
//
//   boost::asio::io_context context(1);
//   auto directory = runtime::DataDirectory::open("data/n1");
//   auto node = runtime::Node::open(context, std::move(*directory), config);      // recovers what is on disk
//   node->keyspace("mine")->propose(command, [](replica::Outcome<Bytes> result) { ... });
//   std::expected<void, std::string> end = node->run();                           // until stop()
//
// Every call but stop() and post() belongs to the thread that calls run(). With NodeConfig::cores, keyspaces
// run on further threads: node/lane.h tells what may be called where.
#pragma once

#include <chrono>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/asio/thread_pool.hpp>

#include "core/node_info.h"
#include "net/address.h"
#include "net/peers.h"
#include "node/node.h"
#include "runtime/data_directory.h"
#include "runtime/identity.h"
#include "runtime/keys.h"
#include "runtime/keyspace.h"
#include "runtime/log_writer.h"
#include "runtime/timers.h"
#include "storage/disk.h"

namespace quorate::runtime {

struct NodeConfig {
  Identity identity;                                     // `incarnation` is counted on by the node
  std::vector<net::Address> listen;                      // for peers; empty for a node without any
  std::vector<std::string> peer_urls;                    // where peers reach this node
  std::map<NodeId, std::vector<std::string>> addresses;  // of other nodes, beside what the membership says
  std::uint64_t segment_bytes = 16U << 20U;              // of the log's files
  std::string log_directory;                             // of the log; empty: below the data directory
  // A log that turns out to be damaged at the start is given up for what the other members have, where it can
  // be proven that nothing acknowledged is lost by it. Otherwise the node does not start.
  bool repair = true;
  // Of the log: beyond it, whatever keyspace holds its oldest part is asked for a checkpoint.
  std::uint64_t log_bytes = 512U << 20U;
  // Of the disk: with less free beside what is still to be flushed, the node is low on space (see there). No
  // more than an eighth of the disk.
  std::uint64_t reserve_bytes = 256U << 20U;
  std::chrono::milliseconds tend_interval{500};  // between two looks at log and disk
  net::PeersConfig links;                        // limits and intervals; identity is filled in
  std::vector<KeyspaceConfig> keyspaces;
  std::vector<ParticipantConfig> participants = {};  // beside the keyspaces
  std::function<NodeId(NodeId)> listed_as = {};      // a member's id in `addresses`, if not its own
  node::Recall recall = {};                          // of its pool, which is one of the participants
  std::size_t cores = 1;                             // reactors at most; one begins when it gets a keyspace
  std::map<NodeId, Duration> delays = {};            // of all that comes from these peers, for trials
};

class Files;
class Links;
class Reactors;
class RealIo;

class Node final : public node::Node {
 public:
  static std::expected<std::unique_ptr<Node>, std::string> open(boost::asio::io_context& context,
                                                                DataDirectory directory, NodeConfig config);
  ~Node() override;

  // Turns the reactor until stop(), or until the node can not go on: then the reason.
  [[nodiscard]] std::expected<void, std::string> run();
  void stop();                                      // from any thread, also from a signal's handler in Asio
  void post(std::move_only_function<void()> call);  // from any thread
  [[nodiscard]] boost::asio::io_context& context() { return context_; }
  [[nodiscard]] bool is_side_thread() const;  // of the caller, which may be any
  [[nodiscard]] static boost::asio::io_context& context_of(const Keyspace& keyspace);  // for its service

  [[nodiscard]] net::Peers& links();  // for questions
  [[nodiscard]] Links& wiring();      // for the dashboard
  [[nodiscard]] std::vector<net::Peers::PeerStatus> peers() const;
  [[nodiscard]] bool is_linked(NodeId peer) const;  // far cheaper on a side lane
  // The ids that other keyspaces have for whom one reaches there, but for those that this one used up.
  [[nodiscard]] std::vector<NodeId> known_at(const std::vector<std::string>& peer_urls,
                                             const Keyspace& keyspace) const;

  [[nodiscard]] Durations flush_times() const;  // of the log
  [[nodiscard]] const Durations& state_flush_times() const;
  // How long each MiB of them took: what tells a slow disk, however much is flushed at a time.
  [[nodiscard]] const Durations& state_flush_times_a_mib() const;

  // For participants and services.
  [[nodiscard]] Timers& timers();
  void flush_state(storage::Engine& engine,
                   std::move_only_function<void(const storage::IoResult<void>&)> done);
  void await_flushes();
  void compact_state(storage::Engine& engine, std::function<void(storage::IoResult<void>)> done);

 private:
  // open() and run() drive the node.
  using node::Node::begin_turn, node::Node::close, node::Node::persisted, node::Node::receive;
  using node::Node::recover, node::Node::start, node::Node::timer, node::Node::turn;

  Node(boost::asio::io_context& context, node::Config config, std::unique_ptr<RealIo> io,
       std::unique_ptr<Files> files);
  void flush_states();

  boost::asio::io_context& context_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_;
  std::unique_ptr<Files> files_;
  std::unique_ptr<RealIo> real_;
  std::unique_ptr<Reactors> reactors_;
  bool stopping_ = false;
};

}  // namespace quorate::runtime
