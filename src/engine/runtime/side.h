// A reactor beside the home reactor, on a thread of its own. It has keyspaces and their clients. Its frames
// go through the home reactor's links.
#pragma once

#include <exception>
#include <optional>
#include <thread>
#include <tuple>
#include <vector>

#include <boost/asio/executor_work_guard.hpp>

#include "runtime/reactor.h"
#include "runtime/real_io.h"

namespace quorate::runtime {

class Reactors;

struct OwnContext {  // a base, because Reactor needs it first
  boost::asio::io_context own_context{1};
};

class Side final : private OwnContext, public Reactor {
 public:
  Side(node::Node& node, RealIo& home, Reactors& reactors);

  [[nodiscard]] node::Lane& lane() { return lane_; }
  void start(Meeting& meeting);
  void ask_to_stop();
  void join();
  [[nodiscard]] std::exception_ptr thrown() const { return thrown_; }  // once it has stopped

  void send(NodeId to, KeyspaceId group, Bytes frame) override {
    outbox_.emplace_back(to, group, std::move(frame));
  }
  void announce(KeyspaceId channel, const Bytes& word) override;
  // The node asks these of its home lane only.
  void link(const Addresses& peers) override { home_.link(peers); }
  [[nodiscard]] std::string key_of(NodeId member) const override { return home_.key_of(member); }
  void keep_key(NodeId member, const std::string& key) override { home_.keep_key(member, key); }
  [[nodiscard]] storage::Wal::Stats log_stats() const override { return home_.log_stats(); }
  [[nodiscard]] std::optional<storage::Disk::Space> space() override { return home_.space(); }

 private:
  void run(Meeting& meeting);
  void look_at_timers();
  void send_frames();

  RealIo& home_;
  Reactors& reactors_;
  boost::asio::executor_work_guard<boost::asio::io_context::executor_type> work_{own_context.get_executor()};
  LogWriter::Desk own_desk_;
  node::Lane lane_;
  std::vector<std::tuple<NodeId, KeyspaceId, Bytes>> outbox_;
  bool asking_ = false;           // the home reactor, for what has arrived
  std::optional<Instant> heard_;  // all that had arrived by then is here
  bool stopping_ = false;
  std::exception_ptr thrown_;
  std::thread thread_;
};

}  // namespace quorate::runtime
