#include "consul/service/consul_failover.h"

#include <charconv>
#include <optional>
#include <utility>

#include <fmt/format.h>

#include "consul/model/records.h"

namespace quorate::server {
namespace {

// One message of HTTP/1.1 as it passes by. Only its beginning is kept.
struct Passing {
  static constexpr std::size_t most_kept = 16U << 10U;

  void add(std::string_view bytes) {
    seen += bytes.size();
    if (size) return;
    kept += bytes.substr(0, most_kept - kept.size());
    const std::size_t end = kept.find("\r\n\r\n");
    if (end == std::string::npos) return;
    kept.resize(end + 4);
    const std::string head = models::consul::lower(kept);
    constexpr std::string_view field = "\r\ncontent-length: ";
    std::size_t body = 0;
    if (const std::size_t at = head.find(field); at != std::string::npos)
      std::from_chars(head.data() + at + field.size(), head.data() + head.size(), body);
    size = kept.size() + body;
    chunked = head.contains("\r\ntransfer-encoding:");
  }
  [[nodiscard]] bool whole() const { return !chunked && size == seen; }

  std::string kept;
  std::size_t seen = 0;
  std::optional<std::size_t> size;  // once its head is there
  bool chunked = false;
};

class ConsulFailover final : public http::Session {
 public:
  ConsulFailover(http::Connection& connection, http::Speaker relayed)
      : connection_(connection), relayed_(std::move(relayed)), session_(relayed_(connection)) {}

  bool received(std::string_view data) override {
    follows_ = follows_ && response_.seen == 0;
    if (follows_) request_.add(data);
    follows_ = follows_ && !request_.kept.starts_with("PRI ");
    return session_->received(data);
  }

  bool produce(std::string& out, std::size_t about) override {
    if (over_) return true;
    const std::size_t before = out.size();
    const bool sound = session_->produce(out, about);
    if (out.size() > before && follows_) answered(std::string_view(out).substr(before));
    if (session_->over()) server_lost(out);
    return sound;
  }

  bool outlives_input() override {
    follows_ = false;
    return session_->outlives_input();
  }
  void begin_shutdown() override {
    leaving_ = true;
    session_->begin_shutdown();
  }
  void tick(http::Clock::time_point now) override { session_->tick(now); }
  [[nodiscard]] bool over() const override { return over_; }
  [[nodiscard]] bool idle() const override { return session_->idle(); }
  [[nodiscard]] bool reading_head() const override { return session_->reading_head(); }
  [[nodiscard]] http::Clock::time_point next_tick() const override { return session_->next_tick(); }

 private:
  void answered(std::string_view bytes) {
    follows_ = request_.whole();
    response_.add(bytes);
    if (!response_.whole()) return;
    request_ = response_ = {};
    retried_ = false;
  }

  void server_lost(std::string& out) {
    const bool owed = follows_ && request_.seen != 0 && response_.seen == 0;
    if (owed && !leaving_ && !retried_ && request_.kept.starts_with("GET ") &&
        request_.seen == request_.kept.size()) {
      retried_ = true;
      session_ = relayed_(connection_);
      (void)session_->received(request_.kept);
      return;
    }
    over_ = true;
    if (!owed) return;
    constexpr std::string_view why = "No Consul server answers this agent; a write may still take effect";
    out += fmt::format(
        "HTTP/1.1 500 Internal Server Error\r\ncontent-type: text/plain\r\ncontent-length: {}\r\n"
        "connection: close\r\n\r\n{}",
        why.size(), why);
  }

  http::Connection& connection_;
  http::Speaker relayed_;
  std::unique_ptr<http::Session> session_;
  Passing request_;
  Passing response_;
  bool retried_ = false;
  bool follows_ = true;  // each request so far has had its whole answer before the next one came
  bool leaving_ = false;
  bool over_ = false;
};

}  // namespace

http::Speaker with_consul_failover(http::Speaker relayed) {
  return [relayed = std::move(relayed)](http::Connection& connection) {
    return std::make_unique<ConsulFailover>(connection, relayed);
  };
}

}  // namespace quorate::server
