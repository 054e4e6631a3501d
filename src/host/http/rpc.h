// Remote procedure calls, whatever carries them: gRPC (grpc.h) or a JSON gateway. A method gets its request
// as encoded bytes and answers with encoded bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "core/bytes.h"
#include "http/allowance.h"
#include "http/code.h"
#include "http/exchange.h"

namespace quorate::http {

int http_status(Code code);  // the mapping of grpc-gateway

struct Status {
  Code code = Code::ok;
  std::string message;
  [[nodiscard]] bool ok() const { return code == Code::ok; }
};

// A request in encoded form. Room for framing is kept in front of it, so that a tag can be put there without
// moving the payload.
class Message {
 public:
  static constexpr std::size_t room = 5;

  Message() : buffer_(room, '\0') {}
  static Message with_room(std::string buffer) {
    return Message(std::move(buffer));
  }  // `room` bytes, payload
  static Message copy(std::string_view payload) {
    Message m;
    m.buffer_.append(payload);
    return m;
  }
  [[nodiscard]] std::string_view view() const { return std::string_view(buffer_).substr(room); }
  [[nodiscard]] std::size_t size() const { return buffer_.size() - room; }
  [[nodiscard]] Bytes tagged(std::uint8_t tag) && {  // one byte, then the payload
    buffer_[room - 1] = static_cast<char>(tag);
    return Bytes::adopt(std::move(buffer_)).slice(room - 1);
  }

 private:
  explicit Message(std::string buffer) : buffer_(std::move(buffer)) {}
  std::string buffer_;
};

class Call;
using CallPtr = boost::intrusive_ptr<Call>;

// What a streaming call does with what happens to it. Destroyed when the call is over, for whatever reason.
class CallStream {
 public:
  CallStream() = default;
  CallStream(const CallStream&) = delete;
  CallStream& operator=(const CallStream&) = delete;
  virtual ~CallStream() = default;
  virtual void message(Message) {}
  virtual void half_closed() {}  // the client sends no more
  virtual void writable() {}
};

struct Messages {  // of a method, so far
  std::uint64_t received = 0;
  std::uint64_t sent = 0;
};

struct Method {
  std::string path;  // "/etcdserverpb.KV/Range"
  bool client_streams = false;
  bool server_streams = false;
  // One request: answers now or later, or attaches a stream and goes on sending.
  std::function<void(CallPtr, Message)> call = {};
  // client_streams: opened by the head, before any message.
  std::function<std::unique_ptr<CallStream>(CallPtr)> open = {};
  std::size_t number = 0;   // in the order of registration
  std::uint8_t access = 0;  // what its callers must be, as the host has it
  mutable Messages messages = {};
};

// Decides which calls may begin, and counts.
class CallHost {
 public:
  CallHost() = default;
  CallHost(const CallHost&) = delete;
  CallHost& operator=(const CallHost&) = delete;
  virtual ~CallHost() = default;
  virtual Status admit(const Call& call) = 0;
  // Whether something that admit() needs to know may be on its way. Then await() is called, and calls `go_on`
  // when it is there, or is not to come.
  virtual bool awaits(const Call& /*call*/) { return false; }
  virtual void await(CallPtr /*call*/, std::move_only_function<void()> /*go_on*/) {}
  virtual void started(const Method& method) = 0;
  virtual void handled(const Method& method, Code code, Clock::duration took) = 0;

  std::size_t max_message = (3U << 19U) + (1U << 19U);  // etcd: 1.5 MiB and 512 KiB for gRPC
  std::size_t max_partial = 256U << 20U;                // of all messages that have begun to arrive
  std::size_t partial = 0;                              // how much that is now
  // Single requests wait for these two in turn. A client that stalls within a request holds only the first.
  Allowance uploads{128U << 20U};  // for large ones, while they arrive
  Allowance requests{32U << 20U};  // for those that have arrived, until they are answered
  Clock::duration request_timeout = std::chrono::seconds(60);  // for a single request to arrive
};

class Call : public Receiver {
 public:
  Call(CallHost& host, const Method& method, Exchange& exchange);
  ~Call() override;

  [[nodiscard]] const Method& method() const { return *method_; }
  [[nodiscard]] std::string_view header(std::string_view name) const {
    return exchange_ ? exchange_->header(name) : "";
  }
  [[nodiscard]] std::string_view certificate_name() const {
    return exchange_ ? exchange_->certificate_name() : "";
  }
  [[nodiscard]] bool open() const {
    return exchange_ != nullptr && !done_;
  }  // false: nothing sent arrives any more
  [[nodiscard]] std::size_t queued() const { return exchange_ ? exchange_->queued() : 0; }
  [[nodiscard]] bool has_room() const { return open() && exchange_->has_room(); }
  [[nodiscard]] const Backlog& backlog() const { return exchange_->backlog(); }  // while it is open
  void struck(const Limit& limit) const {
    if (exchange_) exchange_->struck(limit);
  }

  // Makes the client of a stream wait. A few messages may still come before it does.
  void pause();
  void resume();  // messages may come from within

  // One message: `front` (at most 60 bytes) and `body` together. Ignored when not open.
  virtual void send(std::string_view front, Bytes body) = 0;
  // The one message of a call, where it is too large for memory: `front`, then portions of `bytes` in all.
  // finish() follows.
  void begin_portions(std::string_view front, std::size_t bytes);
  virtual void send_portion(Bytes portion) = 0;
  void finish(Status status);
  void reply(std::string_view front, Bytes body) {
    send(front, std::move(body));
    finish({});
  }
  void attach(std::unique_ptr<CallStream> stream);
  [[nodiscard]] CallStream* stream() const { return stream_.get(); }

  void body(std::string_view chunk) final;
  void body_end() final;
  void writable() override;
  void deadline() override;
  void closed() override;

 protected:
  // Takes some of the request from the front of `data`, and tells how much. Not called during a pause.
  virtual std::size_t hear(std::string_view data) = 0;
  virtual void hear_end() = 0;
  virtual void send_front(std::string_view front, std::size_t bytes) = 0;  // of begin_portions()
  virtual void end(const Status& status) = 0;                              // tells the client
  void begin(Message message);                                             // runs a method of one request
  bool begin_stream();  // opens a client-streaming method; false: not admitted
  void set_deadline(Clock::time_point at) {
    if (exchange_) exchange_->set_deadline(at);
  }
  void settle(Code code);
  // A single request of this size has begun to arrive. The call pauses until there is memory for it.
  // Its time to arrive counts from then, but ends at `deadline`.
  void expect_upload(std::size_t bytes, Clock::time_point deadline);
  // How many bytes of all requests may wait before this call is refused.
  [[nodiscard]] std::size_t most_partial() const;
  // Counts a request that has arrived and waits. False: too many bytes do, and the call is refused.
  [[nodiscard]] bool hold(std::size_t bytes);
  void refuse_arriving();

  CallHost* host_;
  const Method* method_;
  Exchange* exchange_;
  std::unique_ptr<CallStream> stream_;
  Clock::time_point began_;
  bool done_ = false;
  bool settled_ = false;

 private:
  class Held;
  void run(Message message);
  void open_stream();
  std::string_view feed(std::string_view data);  // what is left of it
  void start(Message message);
  bool ask_upload(std::size_t bytes, Clock::time_point deadline);
  void begin_upload(Clock::time_point deadline);
  bool count();

  Allowance::Share own_upload_;  // of its connection's allowance
  Allowance::Share upload_;
  Allowance::Share share_;
  std::optional<Message> queued_request_;  // that waits for its share
  std::string unheard_;                    // arrived during a pause
  std::size_t unheard_at_ = 0;
  std::size_t held_ = 0;
  std::size_t partial_ = 0;  // of host_->partial
  bool paused_ = false;
  bool feeding_ = false;
  bool uploading_ = false;  // it has its shares for that
  bool end_due_ = false;    // the request ended during a pause
  bool has_request_ = false;
};

}  // namespace quorate::http
