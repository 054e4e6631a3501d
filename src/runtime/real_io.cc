#include "runtime/real_io.h"

#include <utility>

#include <boost/asio/post.hpp>
#include <spdlog/spdlog.h>

namespace quorate::runtime {

RealIo::RealIo(boost::asio::io_context& context, const NodeConfig& config, std::shared_ptr<Keys> keys,
               storage::Disk& log_disk)
    : context_(context),
      self_(config.identity.node),
      log_disk_(&log_disk),
      links_(context, config, std::move(keys)),
      background_(context) {}

std::expected<void, std::string> RealIo::serve(node::Node& node, std::unique_ptr<storage::Wal> log,
                                               const std::vector<net::Address>& listen) {
  *node_ = &node;
  writer_ = std::make_unique<LogWriter>(
      context_, std::move(log),
      [&node](const LogWriter::Durable& durable) {
        for (const auto& [group, ticket] : durable) node.persisted(group, ticket);
      },
      [&node](const std::string& reason) { node.halt(reason); });
  return links_.serve(node, listen);
}

void RealIo::stop() {
  *node_ = nullptr;
  background_.stop();
  if (writer_) writer_->stop();
  links_.stop();
}

void RealIo::wake() {
  boost::asio::post(context_, [] {});
}

void RealIo::send(NodeId to, KeyspaceId group, Bytes frame) {
  if (to != self_) return links_.send(to, group, std::move(frame));
  boost::asio::post(context_, [node = node_, to, group, frame = std::move(frame)] {
    if (*node != nullptr) (*node)->receive(to, group, frame);
  });
}

void RealIo::flush(KeyspaceId group, Index /*upto*/, storage::Engine& state, Flushed done) {
  background_.flush(state, [this, at = flushing_.insert(group), node = node_,
                            done = std::move(done)](const auto& flushed) mutable {
    if (*node == nullptr) return;
    flushing_.erase(at);
    done(flushed);
  });
}

// To drop one keyspace must not wait for the flush of another.
void RealIo::end_flush(KeyspaceId group) {
  if (flushing_.contains(group)) background_.await_flushes();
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
