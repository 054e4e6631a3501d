// etcdserverpb.Watch: the watches of one application stream.
#include <deque>
#include <set>

#include "etcd/proxy/calls.h"
#include "etcd/proxy/client/watch.h"

namespace quorate::proxy {
namespace {

class WatchStream final : public http::CallStream {
 public:
  WatchStream(Client& cluster, http::Call& call) : cluster_(cluster), call_(call) {}

  void message(Message message) override {
    pb::WatchRequest request;
    if (!api::etcd::parse(call_, message, request)) return;
    request_bytes_ += weight(request);
    if (request_bytes_ > most_request_bytes) call_.pause();
    requests_.push_back(std::move(request));
    pump();
  }
  void writable() override { pump(); }

 private:
  static constexpr std::size_t most_request_bytes = 1U << 20U;  // that wait; beyond them the client does
  static constexpr std::size_t response_bytes = 64U << 10U;
  static constexpr std::size_t fragment_bytes = 3U << 19U;
  static constexpr std::int64_t no_watcher = -1;

  struct Watcher {
    std::unique_ptr<Watch> watch;
    std::int64_t created_at = 0;
    bool fragment = false;
    bool announced = false;
  };

  static std::size_t weight(const pb::WatchRequest& request) { return 256 + request.ByteSizeLong(); }

  // Requests are served one after the other: clients match the answers by their order.
  void pump() {
    while (!ready_.empty() && call_.has_room()) {
      auto at = ready_.upper_bound(served_last_);
      if (at == ready_.end()) at = ready_.begin();
      served_last_ = ready_.extract(at).value();
      serve(served_last_);
    }
    if (progress_at_ && behind_.empty()) return report_progress();
    while (!busy_ && !requests_.empty() && call_.has_room()) {
      const pb::WatchRequest request = std::move(requests_.front());
      requests_.pop_front();
      request_bytes_ -= weight(request);
      begin(request);
    }
    if (request_bytes_ <= most_request_bytes) call_.resume();
  }

  void begin(const pb::WatchRequest& request) {
    if (request.has_cancel_request()) return cancel(request.cancel_request().watch_id(), {});
    if (!request.has_create_request() && !request.has_progress_request()) return;
    busy_ = true;
    cluster_.revision(while_open(call_, [this, request](const Vote& now) {
      latest_ = std::max(latest_, now.revision);
      request.has_create_request() ? create(request.create_request()) : seek_progress();
      pump();
    }));
  }

  void create(pb::WatchCreateRequest request) {
    if (request.start_revision() < 0) return refuse("mvcc: the start revision is negative");
    if (request.start_revision() == 0) request.set_start_revision(latest_ + 1);
    while (watchers_.contains(next_id_)) ++next_id_;
    const std::int64_t id = request.watch_id() != 0 ? request.watch_id() : next_id_;
    if (watchers_.contains(id)) return refuse("mvcc: duplicate watch ID provided on the WatchStream");
    auto watch = std::make_unique<Watch>(cluster_.nodes(), request, metadata_of(call_), [this, id] {
      if (watchers_.at(id).watch->leaderless()) return call_.finish(api::etcd::fault::no_leader);
      // Clients take Unavailable as they take the restart of a node: they log in again and resume each watch.
      if (watchers_.at(id).watch->outlived_token())
        return call_.finish({Code::unavailable, "quorate: the watch has outlived its token: log in again"});
      ready_.insert(id);
      pump();
    });
    watchers_[id] = {std::move(watch), latest_, request.fragment()};
  }

  [[nodiscard]] pb::WatchResponse response(std::int64_t id, std::int64_t revision) const {
    pb::WatchResponse made;
    *made.mutable_header() = cluster_.header(revision);
    made.set_watch_id(id);
    return made;
  }

  void refuse(const std::string& reason) {
    auto refusal = response(no_watcher, latest_);
    refusal.set_created(true);
    refusal.set_canceled(true);
    refusal.set_cancel_reason(reason);
    Core::send(call_, refusal);
    busy_ = false;
  }

  void cancel(std::int64_t id, const WatchTally::End& end) {
    const auto gone = watchers_.extract(id);
    if (!gone) return;
    ready_.erase(id);
    behind_.erase(id);
    if (!gone.mapped().announced) return refuse(end.reason);
    auto last = response(id, end.compact_revision != 0 ? 0 : latest_);
    last.set_canceled(true);
    last.set_compact_revision(end.compact_revision);
    last.set_cancel_reason(end.reason);
    Core::send(call_, last);
  }

  void serve(std::int64_t id) {
    Watcher& watcher = watchers_.at(id);
    WatchTally& tally = watcher.watch->tally();
    if (!watcher.announced && tally.created()) {
      auto created = response(id, watcher.created_at);
      created.set_created(true);
      Core::send(call_, created);
      watcher.announced = true;
      if (id == next_id_) ++next_id_;
      busy_ = false;
    }
    if (watcher.announced && send_events(id, watcher)) return void(ready_.insert(id));
    if (progress_at_ && tally.through() >= *progress_at_) behind_.erase(id);
    if (const auto end = tally.end()) return cancel(id, *end);
    if (watcher.announced && !progress_at_ && tally.take_reminder()) {
      latest_ = std::max(latest_, tally.through());
      Core::send(call_, response(id, tally.through()));
    }
  }

  bool send_events(std::int64_t id, const Watcher& watcher) {
    std::string events;
    while (events.size() < response_bytes) {
      const auto next = watcher.watch->tally().take(progress_at_.value_or(INT64_MAX));
      if (!next) break;
      events += next->events;
      latest_ = std::max(latest_, next->number);
    }
    if (events.empty()) return false;
    auto head = response(id, latest_);
    std::string part;
    for (models::etcd::wire::Fields event(events); event.next();) {
      if (watcher.fragment && !part.empty() && part.size() + event.bytes().size() > fragment_bytes) {
        head.set_fragment(true);
        call_.send({}, Bytes::adopt(head.SerializeAsString() + std::exchange(part, {})));
      }
      models::etcd::wire::append_message(part, pb::WatchResponse::kEventsFieldNumber, event.bytes());
    }
    head.set_fragment(false);
    call_.send({}, Bytes::adopt(head.SerializeAsString() + part));
    return true;
  }

  // Later events wait for the report: a client resumes behind the reported revision, and would see them
  // twice.
  void seek_progress() {
    progress_at_ = latest_;
    for (auto& [id, watcher] : watchers_) {
      watcher.watch->reach(latest_);
      behind_.insert(id);
      ready_.insert(id);
    }
  }

  void report_progress() {
    Core::send(call_, response(no_watcher, *std::exchange(progress_at_, std::nullopt)));
    for (const auto& [id, watcher] : watchers_) ready_.insert(id);
    busy_ = false;
    pump();
  }

  Client& cluster_;
  http::Call& call_;
  std::deque<pb::WatchRequest> requests_;
  std::size_t request_bytes_ = 0;
  bool busy_ = false;  // with a request
  std::map<std::int64_t, Watcher> watchers_;
  std::set<std::int64_t> ready_;
  std::int64_t served_last_ = 0;
  std::int64_t next_id_ = 0;
  std::int64_t latest_ = 0;  // the highest revision that the keyspace is known to have
  std::optional<std::int64_t> progress_at_;
  std::set<std::int64_t> behind_;  // the watchers that have not reached it
};

}  // namespace

void add_watch(Router& router, Client& cluster) {
  router.bidirectional<pb::WatchRequest, pb::WatchResponse>(
      std::string(client::rpc::watch.path),
      [&cluster](const CallPtr& call) { return std::make_unique<WatchStream>(cluster, *call); });
}

}  // namespace quorate::proxy
