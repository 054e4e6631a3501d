// A node's end of the socket that it has inherited from `quorate dev`. No other node has one, and no setting
// makes one, so the buttons exist nowhere else. It runs on the home lane.
#pragma once

#include <memory>

#include <boost/asio/posix/stream_descriptor.hpp>

#include "dashboard/dev_wire.h"
#include "runtime/node.h"

namespace quorate::server {

class Workshop {
 public:
  [[nodiscard]] static std::unique_ptr<Workshop> inherited(runtime::Node& node);  // null: there is none
  Workshop(runtime::Node& node, int socket);

  void order(const dashboard::DevOrder& order);
  [[nodiscard]] const dashboard::DevState& state() const { return state_; }

 private:
  void listen();

  runtime::Node& node_;
  boost::asio::posix::stream_descriptor socket_;
  dashboard::DevState state_;
};

}  // namespace quorate::server
