// What the services of the etcd API share: the node behind them, headers, and the ways of an answer.
#pragma once

#include <algorithm>
#include <deque>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <google/protobuf/message_lite.h>

#include "api/proto/rpc.pb.h"
#include "core/durations.h"
#include "etcd/api/aside.h"
#include "etcd/api/backend.h"
#include "etcd/api/callers.h"
#include "etcd/api/errors.h"
#include "etcd/api/shards.h"
#include "etcd/api/wire.h"
#include "http/rpc.h"

namespace quorate::api::etcd {

using http::CallPtr;
using http::Message;

struct Settings {
  std::size_t max_request_bytes = 3U << 19U;             // 1.5 MiB, as etcd
  std::size_t max_unread_bytes = std::size_t{1} << 30U;  // of answers, over all clients (http::Backlog)
  int max_txn_ops = 128;
  std::int64_t min_lease_ttl = 1;        // seconds; etcd's is 1.5 election timeouts, rounded up
  std::size_t max_watchers = 1'000'000;  // of one stream
  std::size_t max_keep_alives = 4'096;   // of one stream, unanswered; then its client waits
  std::chrono::milliseconds progress_interval{600'000};  // of watchers that asked for progress
  bool gateway = true;
  std::vector<std::string> hosts{};  // see Access
  std::vector<std::string> origins{};
  std::vector<std::string> own_urls{};
  std::chrono::milliseconds no_leader_timeout{3'000};  // then streams that require a leader are ended
  UserSettings users{};
  Aside::Executor elsewhere{};                   // of long work; by default threads of its own
  std::size_t max_sort_bytes = 512U << 20U;      // to sort one answer that goes out in portions; two at once
  std::size_t max_pending_bytes = 32U << 20U;    // of requests without an answer; further ones wait ...
  std::size_t max_arriving_bytes = 256U << 20U;  // ... and hold no more than this meanwhile
  std::chrono::milliseconds request_timeout{60'000};  // for a request to arrive
};

class Core {
 public:
  Core(boost::asio::io_context& io, Backend& backend, Settings settings);

  [[nodiscard]] boost::asio::io_context& io() { return *io_; }
  [[nodiscard]] Backend& backend() { return *backend_; }
  [[nodiscard]] models::etcd::EtcdModel& model() { return backend_->model(); }
  // Null while the model has the keys. That may change between any two turns.
  [[nodiscard]] Shards* shards() { return shards_ != nullptr && shards_->active() ? shards_ : nullptr; }
  [[nodiscard]] models::etcd::WatchHub& watches() {
    return shards_ != nullptr ? shards_->watches() : model().watches();
  }
  // A small range, as fresh as the model, wherever the keys are. `done` may be called at once.
  void range(const etcdserverpb::RangeRequest& request, Shards::Done done) {
    shards() != nullptr ? shards_->read(request, std::move(done)) : done(model().range(request));
  }
  [[nodiscard]] Shards::Done answering(CallPtr call);
  [[nodiscard]] const Settings& settings() const { return settings_; }
  [[nodiscard]] Aside& aside() { return aside_; }
  [[nodiscard]] std::uint64_t random() { return random_(); }

  [[nodiscard]] Front front(std::int64_t revision) const;
  void fill(etcdserverpb::ResponseHeader& header, std::int64_t revision) const;
  void fill(etcdserverpb::ResponseHeader& header) { fill(header, model().revision()); }
  // How large the state is, as the quota counts. Never 0: clients divide by it.
  [[nodiscard]] std::uint64_t state_bytes() {
    return std::max<std::uint64_t>(backend_->statistics().bytes, 1);
  }

  // A command through the log on behalf of who calls; `request` is its protobuf form, already validated.
  // Answers the call.
  void propose(CallPtr call, models::etcd::Op op, Message request);
  // The same, but `answer` is given the result of a command that was executed.
  template <class F>
  void propose(CallPtr call, models::etcd::Op op, Message request, F answer) {
    auto command = command_of(*call, op, std::move(request));
    if (!command) return;
    submit(std::move(*command), [this, call = std::move(call),
                                 answer = std::move(answer)](const replica::Outcome<Bytes>& outcome) mutable {
      if (auto result = result_of(*call, outcome)) answer(call, std::move(*result));
    });
  }
  // The same, with what comes of it given to `done`; not if the call is answered because its token is no
  // good.
  void propose(http::Call& call, models::etcd::Op op, const google::protobuf::MessageLite& request,
               replica::Done done);
  // A client's command. One that the current state refuses does not reach the log, and `done` gets the result
  // that it would have had there.
  void submit(Bytes command, replica::Done done);
  // For a command that takes another way into the log: `judged` gets the outcome of a refused one, or
  // nothing.
  void judge(const Bytes& command,
             std::move_only_function<void(std::optional<replica::Outcome<Bytes>>)> judged);
  // On this member's own behalf.
  void propose(models::etcd::Op op, const google::protobuf::MessageLite& request, replica::Done done);
  // The same for what makes the state larger: refused, and the alarm raised, where there is no room.
  void propose_growth(CallPtr call, models::etcd::Op op, Message request);
  [[nodiscard]] bool has_room(const CallPtr& call, std::uint64_t bytes);
  // Tells all members, through the log, that this one has no space left; once while that is under way.
  void raise_no_space();
  // Runs `read` once the state is as fresh as the call, or answers with what is in the way.
  template <class F>
  void linearizable(CallPtr call, F read) {
    backend_->read(replicated_log::ReadMode::quorum, [this, call = std::move(call), read = std::move(read)](
                                                         replica::Outcome<Index> outcome) mutable {
      if (!outcome) return read_failed(*call, outcome.error());
      if (still_admitted(*call)) read(call);
    });
  }
  // Runs `read` once no command is half done.
  template <class F>
  void settled(CallPtr call, F read) {
    backend_->when_settled([this, call = std::move(call), read = std::move(read)] {
      if (still_admitted(*call)) read(call);
    });
  }

  // Runs `go_on` once unread answers do not flood the memory. While they do, one call goes on now and then,
  // so that none waits for ever: `go_on` is told if it is that one.
  void when_room(CallPtr call, std::move_only_function<void(bool forced)> go_on);
  // linearizable(), for an answer that may be large and is built whole.
  template <class F>
  void linearizable_with_room(CallPtr call, F read) {
    linearizable(std::move(call), [this, read = std::move(read)](const CallPtr& ready) {
      when_room(ready, [this, ready, read](bool) { settled(ready, read); });
    });
  }

  void read_failed(http::Call& call, replica::Failure why);

  Callers callers;
  http::Allowance sorting;  // for answers that go out in portions

  void answer(http::Call& call, const replica::Outcome<Bytes>& outcome);
  void answer(http::Call& call, models::etcd::Result result);
  // `response` whole, its header filled.
  static void reply(http::Call& call, const google::protobuf::MessageLite& response);
  static void send(http::Call& call, const google::protobuf::MessageLite& response);

  struct Counters {
    std::uint64_t proposals_failed = 0;
    std::uint64_t watch_events = 0;
    std::uint64_t watch_streams = 0;  // open now
    std::uint64_t leader_changes = 0;
    std::uint64_t reads_failed = 0;
    std::uint64_t reads_timed_out = 0;
    std::size_t defragmenting = 0;  // now
    Durations defragmentations;
  };
  Counters counters;

  // Where these give nothing, they have answered the call.
  std::optional<Bytes> command_of(http::Call& call, models::etcd::Op op, Message request);
  std::optional<models::etcd::Result> result_of(http::Call& call, const replica::Outcome<Bytes>& outcome);

 private:
  // The caller may have lost a right while the call waited. Then the call is answered.
  [[nodiscard]] bool still_admitted(http::Call& call);

  void look_for_room();

  boost::asio::io_context* io_;
  Backend* backend_;
  Shards* shards_;
  Settings settings_;
  std::mt19937_64 random_;
  bool raising_ = false;
  std::deque<std::pair<CallPtr, std::move_only_function<void(bool)>>> without_room_;
  boost::asio::steady_timer room_timer_;
  Aside aside_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

// The outcome of a command, decoded; a Status where there is none.
std::expected<models::etcd::Result, Status> decode(const replica::Outcome<Bytes>& outcome);

// Parses, or answers the call with what is wrong.
template <class Request>
bool parse(http::Call& call, const Message& message, Request& request) {
  const auto view = message.view();
  if (request.ParseFromArray(view.data(), static_cast<int>(view.size()))) return true;
  call.finish({Code::internal,
               "grpc: failed to unmarshal the received message: not a valid " + request.GetTypeName()});
  return false;
}

}  // namespace quorate::api::etcd
