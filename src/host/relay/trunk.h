// All tunnels from one near node to one far node. The trunk counts its frames, so a loss is always seen, and
// ends every tunnel. It also bounds what waits in the link's queue, and gives the tunnels turns.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <unordered_map>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include "relay/frame.h"
#include "relay/relay.h"
#include "relay/tunnel.h"

namespace quorate::relay {

class Trunk : public std::enable_shared_from_this<Trunk> {
 public:
  struct Owner {  // none is called after `ended`
    std::function<void(Bytes frame)> send;
    // At the far end, and only there. True: a user is attached.
    std::function<bool(const Open&, const std::shared_ptr<Tunnel>&)> admit;
    std::function<void()> ended;
  };

  Trunk(boost::asio::io_context& io, TrunkName name, const Timing& timing, Owner owner);

  void start() { look_later(); }
  [[nodiscard]] std::shared_ptr<Tunnel> open(const Open& open);  // at the near end
  void receive(const Frame& frame, std::size_t size);
  void end(bool tell);  // `tell`: the other end

  [[nodiscard]] const TrunkName& name() const { return name_; }
  [[nodiscard]] std::size_t tunnels() const { return tunnels_.size(); }

  // For its tunnels.
  void say(Message message);  // ahead of all data
  void line_up(std::shared_ptr<Tunnel> tunnel);

 private:
  [[nodiscard]] bool near() const { return !owner_.admit; }
  [[nodiscard]] bool hear(const Message& message);
  void pump_soon();
  void pump();
  [[nodiscard]] std::vector<Message> next_messages();
  void send(Frame frame);
  void look_later();
  void look();

  boost::asio::steady_timer timer_;
  TrunkName name_;
  Timing timing_;
  Owner owner_;
  std::unordered_map<std::uint64_t, std::shared_ptr<Tunnel>> tunnels_;
  std::uint64_t last_tunnel_ = 0;
  std::deque<Message> urgent_;
  std::deque<std::shared_ptr<Tunnel>> line_;
  std::uint64_t sent_ = 0;
  std::uint64_t acknowledged_ = 0;  // of those
  std::uint64_t received_ = 0;
  std::uint64_t told_ = 0;  // of those
  int silent_looks_ = 0;    // not a time: a node that stood still has not listened
  bool answer_due_ = false;
  bool pumping_ = false;
  bool ended_ = false;
};

}  // namespace quorate::relay
