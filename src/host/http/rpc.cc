#include "http/rpc.h"

#include <algorithm>
#include <vector>

namespace quorate::http {

int http_status(Code code) {
  switch (code) {
    case Code::ok: return 200;
    case Code::cancelled: return 499;
    case Code::invalid_argument:
    case Code::failed_precondition:
    case Code::out_of_range: return 400;
    case Code::deadline_exceeded: return 504;
    case Code::not_found: return 404;
    case Code::already_exists:
    case Code::aborted: return 409;
    case Code::permission_denied: return 403;
    case Code::unauthenticated: return 401;
    case Code::resource_exhausted: return 429;
    case Code::unimplemented: return 501;
    case Code::unavailable: return 503;
    case Code::unknown:
    case Code::internal:
    case Code::data_loss: return 500;
  }
  return 500;
}

Call::Call(CallHost& host, const Method& method, Exchange& exchange)
    : host_(&host), method_(&method), exchange_(&exchange), began_(Clock::now()) {
  host.started(method);
}

Call::~Call() = default;

void Call::settle(Code code) {
  if (std::exchange(settled_, true)) return;
  host_->handled(*method_, code, Clock::now() - began_);
  host_->partial -= std::exchange(partial_, 0);
  upload_.release();
  own_upload_.release();
  share_.release();
}

void Call::finish(Status status) {
  if (!open()) return;
  done_ = true;
  settle(status.code);
  exchange_->clear_deadline();
  end(status);
  const CallPtr keep(this);  // the stream may hold the last reference
  stream_.reset();
}

void Call::begin_portions(std::string_view front, std::size_t bytes) {
  if (!open()) return;
  ++method_->messages.sent;
  exchange_->expect_reader();
  send_front(front, bytes);
}

void Call::body(std::string_view chunk) {
  chunk = feed(chunk);
  if (chunk.empty() || !open()) return;
  unheard_.append(chunk);
  count();
}

void Call::body_end() {
  if (!open()) return;
  end_due_ = paused_;
  if (!paused_) hear_end();
}

std::string_view Call::feed(std::string_view data) {
  feeding_ = true;
  while (open() && !paused_ && !data.empty()) data.remove_prefix(hear(data));
  feeding_ = false;
  return data;
}

void Call::pause() {
  if (open() && !std::exchange(paused_, true)) exchange_->pause_reading();
}

// The client may send again only when all that it sent before is heard.
void Call::resume() {
  if (!std::exchange(paused_, false) || !open()) return;
  if (feeding_) {
    if (unheard_.empty()) exchange_->resume_reading();
    return;
  }
  const CallPtr keep(this);
  unheard_at_ = unheard_.size() - feed(std::string_view(unheard_).substr(unheard_at_)).size();
  if (!open()) return;
  if (unheard_at_ == unheard_.size()) {
    std::string().swap(unheard_);
    unheard_at_ = 0;
    count();
  }
  if (paused_) return;
  exchange_->resume_reading();
  if (std::exchange(end_due_, false)) hear_end();
}

// New calls are refused first. A stream, or an upload that had its turn, has more to lose.
std::size_t Call::most_partial() const {
  return method_->client_streams || uploading_ ? 2 * host_->max_partial : host_->max_partial;
}

bool Call::count() {
  const std::size_t now = unheard_.size() + held_;
  if (now > partial_ && host_->partial + (now - partial_) > most_partial()) {
    refuse_arriving();
    return false;
  }
  host_->partial += now - std::exchange(partial_, now);
  return true;
}

bool Call::hold(std::size_t bytes) {
  held_ = bytes;
  return count();
}

void Call::refuse_arriving() {
  struck(limit::arriving);
  finish({Code::resource_exhausted, "too many request bytes are arriving at once"});
}

void Call::expect_upload(std::size_t bytes, Clock::time_point deadline) {
  constexpr std::size_t sent_ahead = 64U << 10U;  // Limits::first_window: it comes anyway
  if (bytes < sent_ahead || upload_.asked()) return;
  const auto next = [this, bytes, deadline] {
    if (ask_upload(bytes, deadline)) begin_upload(deadline);
  };
  Allowance* own = exchange_->uploads();
  uploading_ = (own == nullptr || own_upload_.ask(*own, bytes, next)) && ask_upload(bytes, deadline);
  if (uploading_) return;
  set_deadline(deadline);
  pause();
}

bool Call::ask_upload(std::size_t bytes, Clock::time_point deadline) {
  if (upload_.ask(host_->uploads, bytes, [this, deadline] { begin_upload(deadline); })) return true;
  struck(limit::uploads);
  return false;
}

void Call::begin_upload(Clock::time_point deadline) {
  uploading_ = true;
  set_deadline(std::min(deadline, Clock::now() + host_->request_timeout));
  resume();
}

void Call::attach(std::unique_ptr<CallStream> stream) {
  if (open()) stream_ = std::move(stream);
  share_.release();  // such a call may last for ever
}

// Keeps what a client says before its stream may be opened.
class Call::Held final : public CallStream {
 public:
  explicit Held(Call& call) : call_(call) { call.pause(); }
  void message(Message message) override { messages_.push_back(std::move(message)); }
  void half_closed() override { half_closed_ = true; }
  void tell(CallStream& stream) {  // `stream` is gone where the call has ended
    for (auto& message : messages_) {
      if (!call_.open()) return;
      stream.message(std::move(message));
    }
    if (half_closed_ && call_.open()) stream.half_closed();
  }

 private:
  Call& call_;
  std::vector<Message> messages_;
  bool half_closed_ = false;
};

void Call::begin(Message message) {
  if (!open()) return;
  has_request_ = true;
  // A read, or a small write, costs less than its call does. It need not queue behind large writes.
  constexpr std::size_t negligible = 1U << 10U;
  const auto granted = [this] {
    const CallPtr keep(this);
    start(*std::exchange(queued_request_, std::nullopt));
  };
  if (message.size() <= negligible || share_.ask(host_->requests, message.size(), granted))
    return start(std::move(message));
  if (hold(message.size())) queued_request_ = std::move(message);
}

void Call::start(Message message) {
  held_ = 0;
  count();
  upload_.release();
  own_upload_.release();
  if (!host_->awaits(*this)) return run(std::move(message));
  host_->await(CallPtr(this), [this, message = std::move(message)]() mutable { run(std::move(message)); });
}

void Call::run(Message message) {
  if (!open()) return;
  if (Status refused = host_->admit(*this); !refused.ok()) return finish(std::move(refused));
  method_->call(CallPtr(this), std::move(message));
}

bool Call::begin_stream() {
  if (host_->awaits(*this)) {
    attach(std::make_unique<Held>(*this));
    host_->await(CallPtr(this), [this] { open_stream(); });
  } else {
    open_stream();
  }
  return open();
}

void Call::open_stream() {
  if (!open()) return;
  if (Status refused = host_->admit(*this); !refused.ok()) return finish(std::move(refused));
  const std::unique_ptr<CallStream> before = std::move(stream_);
  attach(method_->open(CallPtr(this)));
  if (!before || !stream_) return;
  static_cast<Held&>(*before).tell(*stream_);
  resume();  // a stream that is full by now pauses again at the next message
}

void Call::writable() {
  if (stream_) stream_->writable();
}

void Call::deadline() {
  const bool awaited = !method_->client_streams && !has_request_;
  if (awaited && Clock::now() >= began_ + host_->request_timeout) struck(limit::slow_request);
  finish({Code::deadline_exceeded, "context deadline exceeded"});
}

void Call::closed() {
  const CallPtr keep(this);
  exchange_ = nullptr;
  settle(Code::cancelled);
  stream_.reset();
}

}  // namespace quorate::http
