// The work of a Kubernetes API server, one kind at a time, for bench/vs-etcd/lists. Every answer is checked.
//
//   lists_load ENDPOINT KEYS VALUE_BYTES SECONDS PID...
//
// Fills an empty store, and prints a line of JSON for each kind of work. PIDs are the servers'.
#include <cstdio>
#include <cstdlib>
#include <functional>
#include <list>
#include <string>
#include <vector>

#include <fmt/format.h>

#include "client/etcd.h"
#include "client/frame.h"
#include "client/process_usage.h"
#include "core/rng.h"
#include "etcd/model/wire.h"

namespace {

using namespace quorate;
namespace pb = etcdserverpb;
namespace wire = models::etcd::wire;
using client::Clock;

constexpr std::int64_t page_keys = 500;
constexpr std::int64_t watchers = 500;
constexpr int readers = 4;   // calls in flight
constexpr int writers = 64;  // likewise

void require(bool holds, std::string_view what) {
  if (holds) return;
  fmt::print(stderr, "lists_load: {}\n", what);
  std::exit(1);
}

template <class Message>
Message parsed(std::string_view bytes) {
  Message message;
  require(message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())), "an answer does not parse");
  return message;
}

std::string pod(std::int64_t n) { return fmt::format("/registry/pods/space-{:04}/pod-{:09}", n / 100, n); }

struct Ask {
  std::string_view path;
  std::string request;
  std::function<void(std::string_view)> check = [](std::string_view) {};  // is given each answer
};

// Sends its next request when the last has ended, until there is none.
class Caller final : public client::CallHandler {
 public:
  using Next = std::function<std::optional<Ask>()>;
  Caller(client::Connection& connection, Next next) : connection_(connection), next_(std::move(next)) {}
  void send(bool half_close = true) {
    ask_ = next_();
    if (ask_) connection_.start(ask_->path, client::frame(ask_->request), half_close, *this);
  }
  [[nodiscard]] bool idle() const { return !ask_; }

 private:
  void on_message(std::string_view message) override { ask_->check(message); }
  void on_end(const client::Status& status) override {
    require(status.ok(), status.message);
    send();
  }
  client::Connection& connection_;
  Next next_;
  std::optional<Ask> ask_;
};

class Load {
 public:
  explicit Load(const std::vector<std::string>& words)
      : keys_(std::stoll(words[1])), value_bytes_(std::stoul(words[2])), seconds_(std::stod(words[3])) {
    for (std::size_t i = 4; i < words.size(); ++i) pids_.push_back(std::stoi(words[i]));
    while (text_.size() < value_bytes_ + (1U << 20U)) text_ += static_cast<char>('!' + rng_.below(94));
    const auto endpoint = client::parse_endpoint(words[0]);
    require(endpoint.has_value() && keys_ >= 1'000, "give an endpoint, and at least 1000 keys");
    for (auto& connection : connections_) {
      std::optional<client::Status> status;
      connection = std::make_unique<client::Connection>(loop_);
      connection->connect(*endpoint, 5s, [&](const client::Status& told) { status = told; });
      loop_.run_until([&] { return status.has_value(); });
      require(status->ok(), status->message);
    }
  }

  void run() {
    std::int64_t filled = 0;
    repeat((keys_ + 99) / 100, 4, [&](std::int64_t n) { return fill(n * 100, filled); });
    measure("first count", 1, [&](std::int64_t) { return range(0, 0, 0); }, 1);
    measure("page", readers, [&](std::int64_t) { return range(any_key(), page_keys, 0); });
    measure("count", readers, [&](std::int64_t) { return range(0, 0, 0); });
    repeat(3'000, writers, [&](std::int64_t n) { return churn(n); });
    measure("old page", readers, [&](std::int64_t) { return range(any_key(), page_keys, filled); });
    measure("create", writers, [&](std::int64_t) { return guarded(created_.emplace_back()); });
    require(created_.size() > writers, "too few keys were created");
    // The key that has waited longest is next, so no two updates of one key are in flight.
    measure("update", writers, [&](std::int64_t) {
      created_.splice(created_.end(), created_, std::ranges::find(created_, false, &Object::busy));
      return guarded(created_.back());
    });
    events();
  }

 private:
  struct Object {
    std::string key;
    std::int64_t mod = 0;
    bool busy = false;
  };
  using Make = std::function<Ask(std::int64_t)>;

  std::int64_t any_key() {
    return static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(keys_ - page_keys)));
  }
  void set_put(pb::PutRequest& put, std::string key) {
    put.set_key(std::move(key));
    put.set_value(text_.substr(rng_.below(1U << 20U), value_bytes_));
  }

  Ask fill(std::int64_t first, std::int64_t& revision) {
    pb::TxnRequest txn;
    for (auto n = first; n < std::min(first + 100, keys_); ++n)
      set_put(*txn.add_success()->mutable_request_put(), pod(n));
    return {client::rpc::txn.path, txn.SerializeAsString(), [&revision](std::string_view answer) {
              revision = std::max(revision, parsed<pb::TxnResponse>(answer).header().revision());
            }};
  }

  // Without a limit, only the count. The records are not decoded: that would measure this program.
  Ask range(std::int64_t first, std::int64_t limit, std::int64_t revision) {
    pb::RangeRequest request;
    request.set_key(pod(first));
    request.set_range_end("/registry/pods0");
    request.set_limit(limit);
    request.set_count_only(limit == 0);
    request.set_revision(revision);
    return {client::rpc::range.path, request.SerializeAsString(),
            [this, first, limit](std::string_view answer) {
              std::int64_t records = 0;
              std::int64_t count = 0;
              for (wire::Fields fields(answer); fields.next();) {
                if (fields.is(pb::RangeResponse::kKvsFieldNumber, wire::Type::bytes)) ++records;
                if (fields.is(pb::RangeResponse::kCountFieldNumber, wire::Type::varint))
                  count = fields.integer();
              }
              require(records == limit && count == keys_ - first, "a page or its count is wrong");
            }};
  }

  // Updates, creates and deletes, in turns.
  Ask churn(std::int64_t n) {
    if (n % 3 == 2) {
      pb::DeleteRangeRequest request;
      request.set_key(pod(any_key()));
      return {client::rpc::delete_range.path, request.SerializeAsString()};
    }
    pb::PutRequest request;
    set_put(request, pod(any_key()) + (n % 3 == 0 ? "" : "-new"));
    return {client::rpc::put.path, request.SerializeAsString()};
  }

  Ask guarded(Object& object) {
    if (object.key.empty()) object.key = fmt::format("/registry/secrets/{:016x}", rng_.next());
    object.busy = true;
    pb::TxnRequest txn;
    auto& compare = *txn.add_compare();
    compare.set_key(object.key);
    compare.set_target(pb::Compare::MOD);
    compare.set_mod_revision(object.mod);
    set_put(*txn.add_success()->mutable_request_put(), object.key);
    txn.add_failure()->mutable_request_range()->set_key(object.key);
    return {client::rpc::txn.path, txn.SerializeAsString(), [&object](std::string_view answer) {
              const auto response = parsed<pb::TxnResponse>(answer);
              require(response.succeeded(), "a guard failed");
              object.mod = response.header().revision();
              object.busy = false;
            }};
  }

  // Eight puts at a time, and the next when each watcher has them all. An operation is one event at one
  // watcher.
  void events() {
    pb::WatchRequest request;
    request.mutable_create_request()->set_key("/registry/leases/");
    request.mutable_create_request()->set_range_end("/registry/leases0");
    std::int64_t answers = 0;
    std::int64_t seen = 0;
    Ask watch{client::rpc::watch.path, request.SerializeAsString(), [&](std::string_view answer) {
                ++answers;
                for (wire::Fields fields(answer); fields.next();)
                  seen += fields.is(pb::WatchResponse::kEventsFieldNumber, wire::Type::bytes) ? 1 : 0;
              }};
    for (std::int64_t n = 0; n < watchers; ++n)
      watching_.emplace_back(connection(n), [&] { return watch; }).send(false);
    wait([&] { return answers == watchers; });
    const Moment begin = moment();
    for (std::int64_t puts = 8; Clock::now() < begin.time + seconds_; puts += 8) {
      repeat(8, 8, [&](std::int64_t n) {
        pb::PutRequest put;
        set_put(put, fmt::format("/registry/leases/{}", n));
        return Ask{client::rpc::put.path, put.SerializeAsString()};
      });
      wait([&] { return seen == puts * watchers; });
    }
    report("event", seen, begin);
  }

  client::Connection& connection(std::int64_t n) {
    return *connections_[static_cast<std::size_t>(n) % connections_.size()];
  }
  void wait(const std::function<bool()>& done) {
    require(loop_.run_until(done, Clock::now() + 600s), "no answer within ten minutes");
  }

  // Until it has been done so often or the time is over. Gives how often.
  std::int64_t repeat(std::int64_t times, int in_flight, const Make& make,
                      client::Time end = client::Time::max()) {
    std::int64_t sent = 0;
    const auto next = [&] {
      return sent < times && Clock::now() < end ? std::optional(make(sent++)) : std::nullopt;
    };
    std::list<Caller> callers;
    for (int n = 0; n < in_flight; ++n) callers.emplace_back(connection(n), next).send();
    wait([&] { return std::ranges::all_of(callers, &Caller::idle); });
    return sent;
  }

  struct Moment {
    client::Time time;
    std::chrono::nanoseconds cpu;
  };
  [[nodiscard]] Moment moment() const {
    Moment now{Clock::now(), {}};
    for (const int pid : pids_) now.cpu += client::usage_of(pid).value_or(client::Usage{}).cpu;
    return now;
  }
  // What the servers still do for earlier work, such as compacting, is not to be charged to the next.
  void wait_for_rest() {
    for (int looks = 0; looks < 100; ++looks) {
      const Moment before = moment();
      loop_.run_until([] { return false; }, before.time + 200ms);
      if (moment().cpu - before.cpu <= 20ms) return;
    }
  }
  void measure(std::string_view work, int in_flight, const Make& make, std::int64_t times = INT64_MAX) {
    wait_for_rest();
    const Moment begin = moment();
    const auto end = begin.time + std::chrono::duration_cast<Clock::duration>(seconds_);
    report(work, repeat(times, in_flight, make, end), begin);
  }
  void report(std::string_view work, std::int64_t operations, const Moment& begin) const {
    const Moment end = moment();
    const auto done = static_cast<double>(operations);
    fmt::print("{{\"work\":\"{}\",\"per_second\":{:.2f},\"cpu_us\":{:.2f}}}\n", work,
               done / std::chrono::duration<double>(end.time - begin.time).count(),
               std::chrono::duration<double, std::micro>(end.cpu - begin.cpu).count() / done);
    std::fflush(stdout);
  }

  std::int64_t keys_;
  std::size_t value_bytes_;
  std::chrono::duration<double> seconds_;
  std::vector<int> pids_;
  Rng rng_{1};
  std::string text_;  // values are cut from it
  std::list<Object> created_;
  client::Loop loop_;
  std::list<Caller> watching_;
  std::array<std::unique_ptr<client::Connection>, 4> connections_;
};

}  // namespace

int main(int argc, char** argv) {
  require(argc >= 6, "usage: lists_load ENDPOINT KEYS VALUE_BYTES SECONDS PID...");
  Load load({argv + 1, argv + argc});
  load.run();
  std::_Exit(0);  // the watches never end
}
