#include "etcd/mirror/replay.h"

#include <algorithm>

#include <fmt/format.h>

namespace quorate::client::mirror {
namespace {

constexpr std::size_t widest_window = 256;
constexpr std::size_t window_bytes = 4U << 20U;
// A server allows 128 operations, summed over the levels of a nested transaction. Four levels of 32 fit.
constexpr std::size_t fan_out = 32;

bool is_put(const mvccpb::Event& event) { return event.type() == mvccpb::Event::PUT; }

void require(pb::TxnRequest& txn, const mvccpb::Event& event, pb::Compare::CompareResult result,
             std::int64_t revision) {
  auto& compare = *txn.add_compare();
  compare.set_key(event.kv().key());
  compare.set_target(pb::Compare::MOD);
  compare.set_result(result);
  compare.set_mod_revision(revision);
}

void add_operation(const mvccpb::Event& event, pb::TxnRequest& txn) {
  if (!is_put(event)) return txn.add_success()->mutable_request_delete_range()->set_key(event.kv().key());
  auto& put = *txn.add_success()->mutable_request_put();
  put.set_key(event.kv().key());
  put.set_value(event.kv().value());
  put.set_lease(event.kv().lease());
}

// Whether deleting the range from the first key to the last makes exactly these events.
bool is_range_deletion(std::span<const mvccpb::Event> events, const Revision& all, Side& target) {
  const auto key = [](const mvccpb::Event& event) -> const std::string& { return event.kv().key(); };
  if (std::ranges::any_of(events, is_put) || !std::ranges::is_sorted(events, {}, key)) return false;
  const auto& first = key(events.front());
  const auto& last = key(events.back());
  const auto within = [&](const mvccpb::Event& event) { return first <= key(event) && key(event) <= last; };
  return std::ranges::count_if(all, within) == std::ssize(events) &&
         target.count(first, last + '\0') == std::ssize(events);
}

}  // namespace

void Replay::write(std::span<const Revision> revisions) {
  constexpr int most_idle_rounds = 20;
  for (int idle = 0; !revisions.empty();) {
    const std::int64_t before = revision_;
    send(next_window(revisions));
    const auto done = static_cast<std::size_t>(revision_ - before);
    revisions = revisions.subspan(done);
    idle = done == 0 ? idle + 1 : 0;
    if (idle > most_idle_rounds)
      throw Broken(fmt::format("{} does not take revision {}", target_.name(), revision_ + 1));
  }
}

std::vector<pb::TxnRequest> Replay::next_window(std::span<const Revision> revisions) {
  std::vector<pb::TxnRequest> window;
  std::size_t bytes = 0;
  const mvccpb::Event* previous = nullptr;
  for (const Revision& events : revisions) {
    // A large revision looks at the target's keys, so everything before it must be there.
    if (!window.empty() && events.size() > fan_out) break;
    auto& txn = window.emplace_back();
    const std::int64_t revision = revision_ + std::ssize(window);
    if (previous != nullptr) require(txn, *previous, pb::Compare::EQUAL, revision - 1);
    const auto put = std::ranges::find_if(events, is_put);
    require(txn, put != events.end() ? *put : events.front(), pb::Compare::LESS, revision);
    for (const auto& event : events) leases_.need(event.kv().lease());
    add_operations(events, events, txn);
    bytes += txn.ByteSizeLong();
    // A deletion leaves no revision that the next transaction could compare.
    if (put == events.end() || window.size() == window_ || bytes >= window_bytes) break;
    previous = &*put;
  }
  return window;
}

void Replay::add_operations(std::span<const mvccpb::Event> events, const Revision& all, pb::TxnRequest& txn) {
  if (events.size() <= fan_out) {
    for (const auto& event : events) add_operation(event, txn);
  } else if (is_range_deletion(events, all, target_)) {
    auto& deletion = *txn.add_success()->mutable_request_delete_range();
    deletion.set_key(events.front().kv().key());
    deletion.set_range_end(events.back().kv().key() + '\0');
  } else {
    const std::size_t part = std::max(fan_out, (events.size() + fan_out - 1) / fan_out);
    for (std::size_t at = 0; at < events.size(); at += part) {
      add_operations(events.subspan(at, std::min(part, events.size() - at)), all,
                     *txn.add_success()->mutable_request_txn());
    }
  }
}

void Replay::send(const std::vector<pb::TxnRequest>& window) {
  Client& client = target_.client();
  std::vector<Stream<pb::TxnRequest, pb::TxnResponse>> calls;
  for (const auto& txn : window) {
    auto call = client.open(rpc::txn, &txn);
    if (!call) break;
    calls.push_back(std::move(*call));
  }
  const Time deadline = Clock::now() + client.options().command_timeout;
  const std::int64_t before = revision_;
  std::int64_t expected = before;
  bool answered = calls.size() == window.size();
  for (auto& call : calls) {
    ++expected;
    const auto answer = call.read(deadline);
    if (!answer && !transient(answer.error()))
      throw Broken(
          fmt::format("{} refuses revision {}: {}", target_.name(), expected, answer.error().message));
    answered = answered && answer.has_value();
    if (!answer) continue;
    (void)call.read(deadline);  // the trailers; dropping the call before them would cancel it
    if (!answer->succeeded() || expected <= unanswered_) continue;
    expect(answer->header().revision(), expected);
    revision_ = expected;
  }
  if (!answered) {
    unanswered_ = std::max(unanswered_, expected);
    client.next_endpoint();
  }
  if (!answered || revision_ == before) {  // the target's revision tells how many were applied
    const std::int64_t found = target_.revision();
    expect(found, std::clamp(found, revision_, std::max(revision_, unanswered_)));
    revision_ = found;
  }
  const auto done = static_cast<std::size_t>(revision_ - before);
  window_ = std::min(widest_window, done < window.size() ? done + 1 : window_ + done);
}

void Replay::expect(std::int64_t found, std::int64_t expected) const {
  if (found == expected) return;
  throw Broken(fmt::format(
      "{} is at revision {}, and should be at {}. Another client wrote to it, or a lease expired there",
      target_.name(), found, expected));
}

}  // namespace quorate::client::mirror
