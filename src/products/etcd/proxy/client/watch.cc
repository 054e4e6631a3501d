#include "etcd/proxy/client/watch.h"

#include <algorithm>
#include <utility>

#include "client/etcd.h"
#include "etcd/api/errors.h"

namespace quorate::proxy {
namespace {

constexpr std::size_t most_waiting_event_bytes = 4U << 20U;  // from one node
constexpr std::chrono::milliseconds tending_period{100};
constexpr unsigned most_doublings = 6;  // of the period, while a node stays away

}  // namespace

Watch::Watch(Nodes& nodes, etcdserverpb::WatchCreateRequest request, Metadata metadata,
             std::function<void()> changed)
    : nodes_(nodes),
      request_(std::move(request)),
      metadata_(std::move(metadata)),
      changed_(std::move(changed)),
      tally_(nodes.size(), nodes.witnesses(), request_.start_revision()),
      streams_(nodes.size()) {
  request_.clear_watch_id();
  request_.clear_fragment();  // the tally needs whole revisions
  for (std::size_t node = 0; node < nodes.size(); ++node) open(node);
}

Watch::~Watch() {
  for (const Stream& stream : streams_) nodes_.close(stream.id);
}

void Watch::open(std::size_t node) {
  const auto start = tally_.resume_at(node);
  if (!start) return;
  etcdserverpb::WatchRequest create;
  *create.mutable_create_request() = request_;
  create.mutable_create_request()->set_start_revision(*start);
  streams_[node].asked_for_progress = false;
  streams_[node].id = nodes_.open(
      node, {client::rpc::watch.path, create.SerializeAsString(), metadata_},
      [this, node](std::string_view message) { hear(node, message); },
      [this, node](const Answer& end) {
        streams_[node] = {.leaderless = end.error().message == api::etcd::fault::no_leader.text,
                          .refused_token = streams_[node].refused_token};
        tend_later();
        tell();
      });
}

void Watch::hear(std::size_t node, std::string_view message) {
  etcdserverpb::WatchResponse response;
  const bool sound = response.ParseFromArray(message.data(), static_cast<int>(message.size()));
  if (sound) tally_.hear(node, response);
  Stream& stream = streams_[node];
  stream.leaderless = false;
  stream.refused_token = response.cancel_reason().ends_with(api::etcd::fault::invalid_auth_token.text) ||
                         response.cancel_reason().ends_with(api::etcd::fault::auth_old_revision.text);
  if (response.watch_id() == -1) stream.asked_for_progress = false;
  if (!sound || response.canceled() || tally_.waiting_bytes(node) > most_waiting_event_bytes) {
    nodes_.close(std::exchange(stream.id, 0));
    if (sound && !response.canceled()) hurry();
    tend_later();
  }
  tell();
}

void Watch::tell() const {
  auto held = changed_;  // it may destroy the watch
  std::exchange(held, nullptr)();
}

void Watch::hurry() {
  if (std::exchange(doublings_, 0) != 0) timer_.reset();
}

void Watch::reach(std::int64_t revision) {
  hurry();
  wanted_ = revision;
  tend();
}

// Progress also lets the stream of a quiet watch resume behind a compaction.
void Watch::tend() {
  const bool all_open = std::ranges::none_of(streams_, [](const Stream& stream) { return stream.id == 0; });
  if (all_open && tally_.through() >= wanted_) return hurry();
  bool reopened = false;
  for (std::size_t node = 0; node < streams_.size(); ++node) {
    if (streams_[node].id != 0) continue;
    open(node);
    reopened = reopened || streams_[node].id != 0;
  }
  if (reopened) doublings_ = std::min(doublings_ + 1, most_doublings);
  tend_later();
  if (!reopened && tally_.through() >= wanted_) return;
  etcdserverpb::WatchRequest progress;
  progress.mutable_progress_request();
  for (Stream& stream : streams_) {
    if (!std::exchange(stream.asked_for_progress, true)) nodes_.send(stream.id, progress.SerializeAsString());
  }
}

void Watch::tend_later() {
  if (timer_) return;
  timer_ = nodes_.loop().after(tending_period * (1U << doublings_), [this] {
    timer_.reset();
    tend();
  });
}

bool Watch::leaderless() const {
  return std::cmp_greater_equal(std::ranges::count(streams_, true, &Stream::leaderless), nodes_.witnesses());
}

bool Watch::outlived_token() const {
  const auto refusals = std::ranges::count(streams_, true, &Stream::refused_token);
  return std::cmp_greater_equal(refusals, nodes_.witnesses()) && tally_.created();
}

}  // namespace quorate::proxy
