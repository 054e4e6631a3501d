// All that checks ask of the network. Tests put another in its place, to see what would be dialled.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "net/connect.h"

namespace quorate::api::checks {

using Pending = std::shared_ptr<void>;  // to drop it cancels

class Network {
 public:
  using Found = std::expected<std::vector<boost::asio::ip::address>, std::string>;

  explicit Network(boost::asio::io_context& io) : io_(io) {}
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;
  virtual ~Network() = default;

  [[nodiscard]] boost::asio::io_context& io() const { return io_; }
  // Neither calls `done` from within.
  [[nodiscard]] virtual Pending resolve(const std::string& host, std::function<void(Found)> done);
  [[nodiscard]] virtual Pending dial(std::vector<boost::asio::ip::tcp::endpoint> addresses,
                                     net::Connected done);

 protected:
  [[nodiscard]] Pending soon(Found found, std::function<void(Found)> done);

 private:
  boost::asio::io_context& io_;
};

}  // namespace quorate::api::checks
