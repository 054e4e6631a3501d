// The Io of a real node: the system's clock, sockets, a thread for the log, and others for slow work. Its Tap
// writes to the process's log.
#pragma once

#include <expected>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "node/io.h"
#include "node/tap.h"
#include "runtime/background.h"
#include "runtime/clock.h"
#include "runtime/links.h"
#include "runtime/log_writer.h"
#include "runtime/timers.h"

namespace quorate::runtime {

class RealIo final : public node::Io, public node::Tap {
 public:
  RealIo(boost::asio::io_context& context, const NodeConfig& config, std::shared_ptr<Keys> keys,
         storage::Disk& log_disk);

  // From now on what arrives and what becomes durable is told to this node.
  [[nodiscard]] std::expected<void, std::string> serve(node::Node& node, std::unique_ptr<storage::Wal> log,
                                                       const std::vector<net::Address>& listen);
  void stop();  // ends the threads and closes the links

  [[nodiscard]] Links& links() { return links_; }
  [[nodiscard]] LogWriter& log() { return *writer_; }
  [[nodiscard]] Timers& timers() { return timers_; }
  [[nodiscard]] Background& background() { return background_; }

  [[nodiscard]] Env env() override { return {now(), rng_}; }
  void wake() override;
  void send(NodeId to, KeyspaceId group, Bytes frame) override;
  void announce(KeyspaceId channel, const Bytes& word) override { links_.announce(channel, word); }
  void link(const Addresses& peers) override { links_.link(peers); }
  void hush(const std::set<NodeId>& peers) override { links_.peers().set_quiet(peers); }
  [[nodiscard]] std::string key_of(NodeId member) const override { return links_.key_of(member); }
  void keep_key(NodeId member, const std::string& key) override { links_.keep_key(member, key); }
  void append(KeyspaceId group, Ticket ticket, std::vector<Write> writes) override {
    writer_->stage(group, ticket, std::move(writes));
  }
  void write_log() override { writer_->hand_over(); }
  [[nodiscard]] storage::Wal::Stats log_stats() const override { return writer_->log_stats(); }
  [[nodiscard]] std::optional<storage::Disk::Space> space() override;
  void set_timer(KeyspaceId group, TimerId id, Instant at) override { timers_.set({group, id}, at); }
  void cancel_timer(KeyspaceId group, TimerId id) override { timers_.cancel({group, id}); }
  void flush(KeyspaceId group, Index upto, storage::Engine& state, Flushed done) override;
  void end_flush(KeyspaceId group) override;

  void say(Level level, const std::string& words) override;

 private:
  boost::asio::io_context& context_;
  std::shared_ptr<node::Node*> node_ = std::make_shared<node::Node*>();  // null once stopped
  NodeId self_;
  storage::Disk* log_disk_;
  Rng rng_{random_number()};
  Links links_;
  Timers timers_;
  std::unique_ptr<LogWriter> writer_;
  std::multiset<KeyspaceId> flushing_;
  Background background_;
};

}  // namespace quorate::runtime
