// The transport of a client that is connected to another node. It acts as a socket does: the tunnel's credit
// is its send buffer.
#include <utility>

#include <boost/asio/post.hpp>

#include "relay/bridge.h"
#include "relay/ends.h"

namespace quorate::relay {
namespace {

class FarEnd final : public http::Transport, private Tunnel::User {
 public:
  FarEnd(boost::asio::io_context& io, Observer& observer, Open client, std::shared_ptr<Tunnel> tunnel)
      : io_(io), observer_(observer), client_(std::move(client)), tunnel_(std::move(tunnel)) {
    tunnel_->attach(*this);
  }
  ~FarEnd() override { tunnel_->close(); }

  void on_leave(std::function<void()> call) { leave_ = std::move(call); }

  void start() override {}
  bool write(std::string_view data) override {
    if (!closed_) tunnel_->write(data);
    return !blocked();
  }
  [[nodiscard]] bool blocked() const override { return unsent() != 0; }
  [[nodiscard]] std::size_t unsent() const override { return tunnel_->excess(); }
  void pause_reading() override { paused_ = true; }
  void resume_reading() override {
    if (std::exchange(paused_, false)) soon([this] { readable(); });
  }
  void close() override {
    closed_ = true;
    tunnel_->close();
  }
  [[nodiscard]] std::string remote() const override { return client_.remote; }
  [[nodiscard]] bool secure() const override { return client_.secure; }
  [[nodiscard]] std::string subject() const override { return client_.subject; }
  [[nodiscard]] std::string_view certificate_name() const override { return client_.certificate_name; }
  [[nodiscard]] NodeId relayed_by() const override { return client_.near; }

 private:
  void readable() override {
    const auto keep = observer_.shared_from_this();
    if (!paused_ && tunnel_->has_input()) observer_.received(tunnel_->take(tunnel_window));
    // Behind the flush of what the last bytes were answered with.
    if (!paused_ && tunnel_->input_ended()) soon([this] { observer_.lost(); });
  }
  void writable() override { observer_.shared_from_this()->drained(); }
  void ended(bool /*closed*/) override {
    const auto keep = observer_.shared_from_this();
    observer_.lost();
  }
  void leave() override { leave_(); }

  template <class Step>
  void soon(Step step) {
    boost::asio::post(io_, [this, step, weak = observer_.weak_from_this()] {
      if (const auto keep = weak.lock(); keep && !closed_) step();
    });
  }

  boost::asio::io_context& io_;
  Observer& observer_;  // owns this
  std::function<void()> leave_;
  Open client_;
  std::shared_ptr<Tunnel> tunnel_;
  bool paused_ = false;
  bool closed_ = false;
};

}  // namespace

bool adopt_far_end(boost::asio::io_context& io, http::Listener& listener, const Open& open,
                   const std::shared_ptr<Tunnel>& tunnel) {
  if (&listener.io() != &io) {
    if (listener.seems_full()) return false;
    bridge(io, listener, [&](http::Transport::Observer& observer, std::function<void()> leave) {
      auto made = std::make_unique<FarEnd>(io, observer, open, tunnel);
      made->on_leave(std::move(leave));
      return made;
    });
    return true;
  }
  FarEnd* end = nullptr;
  http::Connection* connection = listener.adopt([&](http::Transport::Observer& observer) {
    auto made = std::make_unique<FarEnd>(io, observer, open, tunnel);
    end = made.get();
    return made;
  });
  if (connection != nullptr) end->on_leave([connection] { connection->begin_shutdown(); });
  return connection != nullptr;
}

}  // namespace quorate::relay
