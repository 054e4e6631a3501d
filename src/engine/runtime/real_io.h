// The home reactor of a real node. It has the sockets, and owns the threads for the log and for slow work.
// Its Tap writes to the process's log.
#pragma once

#include <expected>
#include <memory>
#include <string>
#include <vector>

#include "node/tap.h"
#include "runtime/background.h"
#include "runtime/links.h"
#include "runtime/log_writer.h"
#include "runtime/reactor.h"

namespace quorate::runtime {

class RealIo final : public Reactor, public node::Tap {
 public:
  RealIo(boost::asio::io_context& context, const NodeConfig& config, std::shared_ptr<Keys> keys,
         storage::Disk& log_disk);

  // From now on what arrives and what becomes durable is told to this node.
  [[nodiscard]] std::expected<void, std::string> serve(node::Node& node, std::unique_ptr<storage::Wal> log,
                                                       const std::vector<net::Address>& listen);
  void stop();  // ends the threads and closes the links

  [[nodiscard]] Links& links() { return links_; }
  [[nodiscard]] LogWriter& log() { return *writer_; }
  [[nodiscard]] Background& background() { return background_; }

  void send(NodeId to, KeyspaceId group, Bytes frame) override;
  void announce(KeyspaceId channel, const Bytes& word) override;
  void link(const Addresses& peers) override { links_.link(peers); }
  void hush(const std::set<NodeId>& peers) override { links_.peers().set_quiet(peers); }
  [[nodiscard]] std::string key_of(NodeId member) const override { return links_.key_of(member); }
  void keep_key(NodeId member, const std::string& key) override { links_.keep_key(member, key); }
  [[nodiscard]] storage::Wal::Stats log_stats() const override { return writer_->log_stats(); }
  [[nodiscard]] std::optional<storage::Disk::Space> space() override;

  void say(Level level, const std::string& words) override;

 private:
  NodeId self_;
  storage::Disk* log_disk_;
  Links links_;
  std::unique_ptr<LogWriter> writer_;
  Background background_;
};

}  // namespace quorate::runtime
