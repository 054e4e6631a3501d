#include "client/zookeeper.h"

#include <optional>
#include <utility>

#include "net/dial.h"
#include "zookeeper/model/jute.h"

namespace quorate::client {
namespace {

namespace jute = models::znode::jute;
using Bytes32 = std::int32_t;
using Dialled = std::expected<std::unique_ptr<net::Stream>, std::string>;

constexpr std::chrono::milliseconds session_timeout{30'000};
constexpr std::size_t longest_frame = 64U << 20U;

Dialled dial_now(Loop& loop, const Endpoint& endpoint, std::chrono::nanoseconds limit) {
  std::optional<Dialled> done;
  const net::Address address{endpoint.host, static_cast<std::uint16_t>(std::stoul(endpoint.port)),
                             endpoint.tls != nullptr, endpoint.path};
  net::dial(loop.io(), address, std::chrono::duration_cast<std::chrono::milliseconds>(limit), endpoint.tls,
            [&](Dialled dialled) { done = std::move(dialled); });
  loop.run_until([&] { return done.has_value(); });
  return *std::move(done);
}

std::string framed(std::string_view body) {
  std::string frame;
  jute::Writer(frame).text(body);
  return frame;
}

}  // namespace

ZookeeperSession::ZookeeperSession(std::chrono::nanoseconds limit) : limit_(limit), buffer_(64U << 10U) {}

ZookeeperSession::~ZookeeperSession() {
  if (!stream_) return;
  stream_->close();
  loop_.run_until([this] { return !reading_; }, Clock::now() + std::chrono::seconds(1));
}

std::expected<void, std::string> ZookeeperSession::open(const std::vector<Endpoint>& endpoints) {
  std::string reasons;
  for (const auto& endpoint : endpoints) {
    auto opened = dial(endpoint);
    if (opened) opened = greet();
    if (opened || expired_) return opened;
    reasons += (reasons.empty() ? "" : "; ") + endpoint.text + ": " + opened.error();
  }
  return std::unexpected(reasons);
}

std::expected<void, std::string> ZookeeperSession::dial(const Endpoint& endpoint) {
  if (stream_) {
    stream_->close();
    loop_.run_until([this] { return !reading_; }, Clock::now() + limit_);
  }
  auto dialled = dial_now(loop_, endpoint, limit_);
  if (!dialled) return std::unexpected(dialled.error());
  stream_ = std::move(*dialled);
  input_.clear();
  lost_.clear();
  read_on();
  return {};
}

std::expected<void, std::string> ZookeeperSession::greet() {
  const znode::ConnectRequest request{.timeout = static_cast<std::int32_t>(session_timeout.count()),
                                      .session = session_,
                                      .password = password_};
  if (auto sent = send(jute::encode(request) + '\0'); !sent) return sent;
  const auto frame = receive([] { return false; }, Clock::now() + limit_);
  if (!frame) return std::unexpected(frame.error());
  const auto response = jute::decode<znode::ConnectResponse>(*frame);
  expired_ = response && session_ != 0 && response->session != session_;
  if (expired_) return std::unexpected("the session has expired");
  if (!response || response->session == 0) return std::unexpected("the server refused to open a session");
  session_ = response->session;
  password_ = response->password;
  timeout_ = std::chrono::milliseconds(response->timeout);
  return {};
}

std::expected<void, std::string> ZookeeperSession::send(std::string_view body) {
  const std::string frame = framed(body);
  last_sent_ = Clock::now();
  bool done = false;
  std::string failure;
  stream_->write({boost::asio::buffer(frame)}, [&](const auto& error, std::size_t) {
    if (error) failure = stream_->reason(error);
    done = true;
  });
  loop_.run_until([&] { return done; });
  if (!failure.empty()) return std::unexpected(failure);
  return {};
}

void ZookeeperSession::read_on() {
  reading_ = true;
  stream_->read_some(buffer_.data(), buffer_.size(), [this](const auto& error, std::size_t size) {
    reading_ = false;
    input_.append(buffer_.data(), size);
    if (error) {
      lost_ = stream_->reason(error);
    } else {
      read_on();
    }
  });
}

bool ZookeeperSession::has_frame() const {
  if (input_.size() < sizeof(Bytes32)) return false;
  const auto size = jute::Reader(input_).int32();
  return size >= 0 && input_.size() - sizeof(Bytes32) >= static_cast<std::size_t>(size);
}

std::expected<std::string, std::string> ZookeeperSession::receive(const std::function<bool()>& stop,
                                                                  Time deadline) {
  const bool over = loop_.run_until(
      [&] { return has_frame() || !lost_.empty() || input_.size() > longest_frame || stop(); }, deadline);
  if (has_frame()) {
    const auto size = static_cast<std::size_t>(jute::Reader(input_).int32());
    std::string frame = input_.substr(sizeof(Bytes32), size);
    input_.erase(0, sizeof(Bytes32) + size);
    return frame;
  }
  if (!lost_.empty()) return std::unexpected(lost_);
  if (over && !stop()) return std::unexpected("the server sent a malformed answer");
  return std::unexpected("no answer in time");
}

std::expected<ZookeeperSession::Answer, std::string> ZookeeperSession::call(znode::OpCode type,
                                                                            std::string_view record) {
  const std::int32_t xid = type == znode::OpCode::auth ? znode::xid::auth : ++xid_;
  if (auto sent = send(jute::encode(znode::RequestHeader{xid, type}) + std::string(record)); !sent)
    return std::unexpected(sent.error());
  const auto deadline = Clock::now() + limit_;
  for (;;) {
    const auto frame = receive([] { return false; }, deadline);
    if (!frame) return std::unexpected(frame.error());
    jute::Reader in(*frame);
    znode::ReplyHeader header;
    jute::read(in, header);
    if (header.xid == xid) return Answer{header.err, std::string(in.left())};
    if (header.xid != znode::xid::notification) continue;
    if (const auto event = jute::decode<znode::WatcherEvent>(in.left()))
      events_.push_back({event->type, std::string(event->path)});
  }
}

std::expected<bool, std::string> ZookeeperSession::next_event(Event& event,
                                                              const std::function<bool()>& stop) {
  bool silent = false;
  while (events_.empty()) {
    if (stop()) return false;
    const auto frame = receive(stop, last_sent_ + timeout_ / 3);
    if (stop()) return false;
    if (!frame && !lost_.empty()) return std::unexpected(lost_);
    if (std::exchange(silent, !frame) && !frame) return std::unexpected("the server does not answer");
    if (Clock::now() >= last_sent_ + timeout_ / 3) {  // events that come in do not keep the session alive
      if (auto sent = send(jute::encode(znode::RequestHeader{znode::xid::ping, znode::OpCode::ping})); !sent)
        return std::unexpected(sent.error());
    }
    if (!frame) continue;
    jute::Reader in(*frame);
    znode::ReplyHeader header;
    jute::read(in, header);
    const auto told = jute::decode<znode::WatcherEvent>(in.left());
    if (header.xid == znode::xid::notification && told)
      events_.push_back({told->type, std::string(told->path)});
  }
  event = std::move(events_.front());
  events_.pop_front();
  return true;
}

void ZookeeperSession::close() { (void)call(znode::OpCode::close_session, {}); }

std::expected<std::string, std::string> ask_word(const Endpoint& endpoint, std::string_view word,
                                                 std::chrono::nanoseconds limit) {
  Loop loop;
  auto dialled = dial_now(loop, endpoint, limit);
  if (!dialled) return std::unexpected(dialled.error());
  const std::shared_ptr<net::Stream> stream = std::move(*dialled);
  std::string answer;
  std::vector<char> buffer(16U << 10U);
  bool done = false;
  std::function<void()> read = [&] {
    stream->read_some(buffer.data(), buffer.size(), [&](const auto& error, std::size_t size) {
      answer.append(buffer.data(), size);
      if (error)
        done = true;
      else
        read();
    });
  };
  bool written = false;
  stream->write({boost::asio::buffer(word.data(), word.size())},
                [&](const auto&, std::size_t) { written = true; });
  read();
  const bool answered = loop.run_until([&] { return done && written; }, Clock::now() + limit);
  if (!answered) {
    stream->close();
    loop.run_until([&] { return done && written; });
    return std::unexpected("no answer in time");
  }
  return answer;
}

}  // namespace quorate::client
