#include "http/gate.h"

#include <algorithm>

namespace quorate::http {
namespace {

// Clients usually give up after five seconds, and should get the reason before that.
constexpr auto longest_wait_at_gate = std::chrono::milliseconds(4500);
// A gate that has been closed for this long will hardly open within the next moment.
constexpr auto usual_closure = std::chrono::seconds(6);
constexpr auto shortest_wait_at_gate = std::chrono::milliseconds(300);
constexpr auto gate_check_interval = std::chrono::milliseconds(5);
constexpr std::size_t most_requests_at_gate = 4096;
constexpr std::size_t most_bytes_at_gate = 16U << 20U;

}  // namespace

// Collects what arrives of a request while it waits, to replay it to the handler's own receiver.
class Gate::Waiting final : public Receiver {
 public:
  Waiting(Exchange& request, Handler& handler, Clock::time_point limit, std::shared_ptr<std::size_t> bytes)
      : exchange(&request), until(limit), handler_(handler), all_bytes_(std::move(bytes)) {}
  ~Waiting() override { *all_bytes_ -= body_.size(); }

  void body(std::string_view chunk) override {
    body_ += chunk;
    *all_bytes_ += chunk.size();
  }
  void body_end() override { body_ended_ = true; }
  void closed() override { exchange = nullptr; }

  void hand_over() {
    Exchange& request = *exchange;
    request.accept(nullptr);
    request.resume_reading();
    handler_.handle(request);
    const ReceiverPtr receiver = request.receiver();
    if (receiver && !body_.empty() && !request.finished()) receiver->body(body_);
    if (receiver && body_ended_ && !request.finished()) receiver->body_end();
  }

  Exchange* exchange;  // null once the client has gone
  Clock::time_point until;

 private:
  Handler& handler_;
  std::shared_ptr<std::size_t> all_bytes_;
  std::string body_;
  bool body_ended_ = false;
};

Gate::Gate(boost::asio::io_context& io, Rules rules) : rules_(std::move(rules)), timer_(io) {}

Gate::~Gate() = default;

void Gate::pass(Exchange& exchange, Handler& handler) {
  if (is_open() || rules_.exempts(exchange.path())) return handler.handle(exchange);
  // A change of protocol, as to WebSocket, is decided when the request arrives and can not be made later.
  const bool can_wait = exchange.header("upgrade").empty();
  if (!can_wait || waiting_.size() >= most_requests_at_gate || *waiting_bytes_ >= most_bytes_at_gate)
    return refuse(exchange);
  const auto now = Clock::now();
  const auto until = std::clamp<Clock::time_point>(closed_since_ + usual_closure, now + shortest_wait_at_gate,
                                                   now + longest_wait_at_gate);
  exchange.accept(waiting_.emplace_back(new Waiting(exchange, handler, until, waiting_bytes_)));
  exchange.pause_reading();
  check_soon();
}

void Gate::check_soon() {
  if (waiting_.empty() || std::exchange(checking_, true)) return;
  timer_.expires_after(gate_check_interval);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (cancelled || alive.expired()) return;
    checking_ = false;
    const auto now = Clock::now();
    for (auto& request : std::exchange(waiting_, {})) {
      if (request->exchange == nullptr) continue;
      if (is_open()) {
        request->hand_over();
      } else if (now >= request->until) {
        request->exchange->accept(nullptr);
        request->exchange->resume_reading();
        refuse(*request->exchange);
      } else {
        waiting_.push_back(std::move(request));
      }
    }
    check_soon();
  });
}

void Gate::refuse(Exchange& exchange) const {
  if (exchange.header("content-type").starts_with("application/grpc")) {
    const Field fields[] = {{"content-type", "application/grpc", true},
                            {"grpc-status", "14", true},
                            {"grpc-message", rules_.reason}};
    return exchange.respond(200, fields, true);
  }
  const std::string words = rules_.reason + "\n";
  const std::string size = std::to_string(words.size());
  const Field fields[] = {{"content-type", "text/plain; charset=utf-8", true},
                          {"content-length", size},
                          {"retry-after", "1", true}};
  const bool head_only = exchange.method() == "HEAD";
  exchange.respond(503, fields, head_only);
  if (head_only) return;
  exchange.write(Piece(Bytes::copy(words)));
  exchange.finish();
}

}  // namespace quorate::http
