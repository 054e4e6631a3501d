// A bridge has two piers, each on its reactor. They share nothing, and only post to each other. One piece of
// input is on its way at a time. Output counts as unsent until the transport has taken it.
#include "relay/bridge.h"

#include <string>
#include <utility>

#include <boost/asio/post.hpp>

#include "relay/frame.h"

namespace quorate::relay {
namespace {

using boost::asio::io_context;

class ListenersPier;

// The listener's pier, while its connection is open. Only that reactor looks inside.
using Landing = std::shared_ptr<ListenersPier*>;

// On the reactor of the transport. The other pier owns it, and lets go of it there.
class TransportsPier final : public http::Transport::Observer {
 public:
  TransportsPier(io_context& there, Landing landing) : there_(there), landing_(std::move(landing)) {}

  http::Transport& open(const MakeBridged& make);
  void write(const std::string& data) {
    held_ += data.size();
    if (transport_->write(data)) drained();
  }
  void read_on() { transport_->resume_reading(); }
  void close() { transport_->close(); }

  void received(std::string_view data) override;
  void drained() override;
  void lost() override;

 private:
  template <class Call>
  void tell(Call call) {
    boost::asio::post(there_, [landing = landing_, call = std::move(call)]() mutable {
      if (*landing != nullptr) call(**landing);
    });
  }

  io_context& there_;
  Landing landing_;
  std::unique_ptr<http::Transport> transport_;
  std::size_t held_ = 0;
};

// On the reactor of the listener: the transport of its connection.
class ListenersPier final : public http::Transport {
 public:
  ListenersPier(io_context& there, std::shared_ptr<TransportsPier> other, const Transport& original)
      : there_(there),
        other_(std::move(other)),
        remote_(original.remote()),
        subject_(original.subject()),
        certificate_name_(original.certificate_name()),
        relayed_by_(original.relayed_by()),
        secure_(original.secure()) {}
  ~ListenersPier() override { ListenersPier::close(); }
  ListenersPier(const ListenersPier&) = delete;
  ListenersPier& operator=(const ListenersPier&) = delete;

  void land(Landing landing, io_context& here, http::Connection& connection) {
    landing_ = std::move(landing);
    *landing_ = this;
    here_ = &here;
    connection_ = &connection;
  }
  void arrived(std::string data) {
    input_ += data;
    hand_in();
  }
  void taken(std::size_t bytes) {
    const bool was_blocked = blocked();
    under_way_ -= bytes;
    if (was_blocked && !blocked()) connection_->shared_from_this()->drained();
  }
  void ended() { connection_->shared_from_this()->lost(); }
  void leave() { connection_->begin_shutdown(); }

  void start() override {}
  bool write(std::string_view data) override {
    under_way_ += data.size();
    tell([data = std::string(data)](TransportsPier& pier) { pier.write(data); });
    return !blocked();
  }
  [[nodiscard]] bool blocked() const override { return under_way_ > tunnel_window; }
  [[nodiscard]] std::size_t unsent() const override { return blocked() ? under_way_ - tunnel_window : 0; }
  void pause_reading() override { paused_ = true; }
  void resume_reading() override {
    if (!std::exchange(paused_, false)) return;
    boost::asio::post(*here_, [landing = landing_] {
      if (*landing != nullptr) (*landing)->hand_in();
    });
  }
  void close() override {
    if (other_) boost::asio::post(there_, [other = std::exchange(other_, nullptr)] { other->close(); });
    if (landing_) *landing_ = nullptr;
  }
  [[nodiscard]] std::string remote() const override { return remote_; }
  [[nodiscard]] bool secure() const override { return secure_; }
  [[nodiscard]] std::string subject() const override { return subject_; }
  [[nodiscard]] std::string_view certificate_name() const override { return certificate_name_; }
  [[nodiscard]] NodeId relayed_by() const override { return relayed_by_; }

 private:
  // More is asked for behind the flush of what these bytes are answered with: then their end may follow.
  void hand_in() {
    if (paused_ || input_.empty()) return;
    const auto keep = connection_->shared_from_this();
    connection_->received(std::exchange(input_, {}));
    boost::asio::post(*here_, [landing = landing_] {
      if (*landing != nullptr) (*landing)->tell([](TransportsPier& pier) { pier.read_on(); });
    });
  }

  template <class Call>
  void tell(Call call) {
    if (other_) boost::asio::post(there_, [other = other_, call = std::move(call)] { call(*other); });
  }

  io_context& there_;
  io_context* here_ = nullptr;
  std::shared_ptr<TransportsPier> other_;
  Landing landing_;
  http::Connection* connection_ = nullptr;  // owns this
  std::string remote_;
  std::string subject_;
  std::string certificate_name_;
  NodeId relayed_by_;
  bool secure_;
  std::string input_;
  std::size_t under_way_ = 0;
  bool paused_ = false;
};

http::Transport& TransportsPier::open(const MakeBridged& make) {
  transport_ = make(*this, [this] { tell([](ListenersPier& pier) { pier.leave(); }); });
  return *transport_;
}

void TransportsPier::received(std::string_view data) {
  transport_->pause_reading();
  tell([data = std::string(data)](ListenersPier& pier) mutable { pier.arrived(std::move(data)); });
}

void TransportsPier::drained() {
  tell([bytes = std::exchange(held_, 0)](ListenersPier& pier) { pier.taken(bytes); });
}

// A session may outlive its input and still write, so the listener's pier closes the transport.
void TransportsPier::lost() {
  tell([](ListenersPier& pier) { pier.ended(); });
}

}  // namespace

void bridge(io_context& io, http::Listener& listener, const MakeBridged& make) {
  auto landing = std::make_shared<ListenersPier*>(nullptr);
  const auto near = std::make_shared<TransportsPier>(listener.io(), landing);
  auto far = std::make_unique<ListenersPier>(io, near, near->open(make));
  listener.post([landing = std::move(landing), far = std::move(far)](http::Listener& there) mutable {
    there.adopt([&](http::Transport::Observer& connection) {
      far->land(landing, there.io(), static_cast<http::Connection&>(connection));
      return std::move(far);
    });
  });
}

}  // namespace quorate::relay
