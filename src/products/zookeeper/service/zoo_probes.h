// The client ports of a server that waits for its place. They answer four-letter words as ZooKeeper does
// without a quorum. Charts start the next server only when this one says `imok`.
#pragma once

#include <expected>
#include <list>
#include <memory>
#include <string>

#include <boost/asio/io_context.hpp>
#include <boost/asio/ip/tcp.hpp>

#include "config/config.h"

namespace quorate::server {

// The context must not run once this object is gone.
class ZooProbes {
 public:
  ZooProbes(boost::asio::io_context& context, const Config& config)
      : context_(context), keyspace_(config.keyspaces.front()) {}

  [[nodiscard]] std::expected<void, std::string> listen();

 private:
  void accept(boost::asio::ip::tcp::acceptor& acceptor, bool with_tls);

  boost::asio::io_context& context_;
  const Keyspace& keyspace_;
  std::shared_ptr<tls::Context> tls_;
  std::list<boost::asio::ip::tcp::acceptor> acceptors_;
  std::shared_ptr<bool> open_ = std::make_shared<bool>();  // each connection holds it
};

}  // namespace quorate::server
