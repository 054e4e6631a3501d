#include "runtime/real_io.h"

#include <utility>

#include <spdlog/spdlog.h>

namespace quorate::runtime {

RealIo::RealIo(boost::asio::io_context& context, const NodeConfig& config, std::shared_ptr<Keys> keys,
               storage::Disk& log_disk)
    : Reactor(context),
      self_(config.identity.node),
      log_disk_(&log_disk),
      links_(context, config, std::move(keys)),
      background_(context) {}

std::expected<void, std::string> RealIo::serve(node::Node& node, std::unique_ptr<storage::Wal> log,
                                               const std::vector<net::Address>& listen) {
  writer_ = std::make_unique<LogWriter>(context(), std::move(log), telling(node),
                                        [&node](const std::string& reason) { node.halt(reason); });
  attach(node, writer_->desk(), background_);
  return links_.serve(node, listen);
}

void RealIo::stop() {
  detach();
  background_.stop();
  if (writer_) writer_->stop();
  links_.stop();
}

// An older word of a side must not come behind this one.
void RealIo::announce(KeyspaceId channel, const Bytes& word) {
  member().errands();
  links_.announce(channel, word);
}

void RealIo::send(NodeId to, KeyspaceId group, Bytes frame) {
  if (to != self_) return links_.send(to, group, std::move(frame));
  post([this, to, group, frame = std::move(frame)] { node().receive(to, group, frame); });
}

std::optional<storage::Disk::Space> RealIo::space() {
  const auto found = log_disk_->space();
  return found ? std::optional(*found) : std::nullopt;
}

void RealIo::say(Level level, const std::string& words) {
  switch (level) {
    case Level::info: return spdlog::info("{}", words);
    case Level::warning: return spdlog::warn("{}", words);
    case Level::error: return spdlog::error("{}", words);
    case Level::critical: return spdlog::critical("{}", words);
  }
}

}  // namespace quorate::runtime
