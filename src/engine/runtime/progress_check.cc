#include "runtime/progress_check.h"

#include <algorithm>
#include <utility>

namespace quorate::runtime {
namespace {

constexpr std::chrono::milliseconds wait_for_all_peers{500};
constexpr std::chrono::milliseconds between_checks{100};
constexpr std::size_t most_held_bytes = 1U << 20U;  // for one peer; protocols repeat what is dropped
constexpr std::size_t bytes_of_holding = 64;        // so that empty frames count too

}  // namespace

// At its first start a node has promised nothing, and its peers may not be there yet.
ProgressCheck::ProgressCheck(boost::asio::io_context& context, Progress progress,
                             std::unique_ptr<PeerMarks> marks, Host host, bool first_start)
    : progress_(std::move(progress)),
      marks_(std::move(marks)),
      host_(std::move(host)),
      waiting_(!first_start),
      timer_(context) {}

// The peer may be a new process of another release, while a connection to the old one still seems open.
void ProgressCheck::met(NodeId id, bool keeps_marks) {
  Peer& peer = peers_[id];
  peer.batch_told = 0;
  if (std::exchange(peer.keeps_marks, keeps_marks) != keeps_marks && peer.connected) check_later();
}

// Each new connection asks again, which also notices a virtual machine that was set back while it ran.
void ProgressCheck::connection_changed(NodeId id, bool connected) {
  Peer& peer = peers_[id];
  peer.connected = connected;
  peer.batch_told = 0;
  if (connected) return peer.keeps_marks ? ask(id, peer) : check_later();
  peer.answered = false;
  peer.held.clear();
  peer.held_bytes = 0;
  if (!expected_.contains(id)) peers_.erase(id);
}

void ProgressCheck::expect(std::set<NodeId> peers) {
  expected_ = std::move(peers);
  if (!waiting_) return;
  waits_until_.reset();
  check_later();
}

void ProgressCheck::ask(NodeId id, Peer& peer) {
  peer.asked = true;
  host_.tell(id, AskLastMark{host_.peer_urls});
  check_later();
}

// A question or its answer is lost if one of the two connections closes, so the question is repeated.
void ProgressCheck::check_later() {
  if (std::exchange(timer_set_, true)) return;
  timer_.expires_after(waiting_ && !waits_until_ ? std::chrono::milliseconds() : between_checks);
  timer_.async_wait([this, alive = std::weak_ptr(alive_)](boost::system::error_code cancelled) {
    if (cancelled || alive.expired() || stopped_) return;
    timer_set_ = false;
    // The time counts from when the reactor runs, since opening many keyspaces may take longer than the wait.
    if (!waits_until_) waits_until_ = std::chrono::steady_clock::now() + wait_for_all_peers;
    for (auto& [id, peer] : peers_) {
      if (peer.connected && peer.keeps_marks && (peer.asked || !peer.answered)) ask(id, peer);
    }
    release();
    if (waiting_) check_later();
  });
}

bool ProgressCheck::passes(const Peer& peer) const {
  return !waiting_ && !paused_ && (peer.answered || !peer.keeps_marks);
}

void ProgressCheck::hold(Peer& peer, Held held) {
  if (peer.held_bytes >= most_held_bytes) return;
  peer.held_bytes += bytes_of_holding + held.frame.size();
  peer.held.push_back(std::move(held));
}

void ProgressCheck::release() {
  const auto has_answered = [this](NodeId id) {
    const auto found = peers_.find(id);
    return found != peers_.end() &&
           (found->second.answered || (found->second.connected && !found->second.keeps_marks));
  };
  if (waiting_ && waits_until_)
    waiting_ =
        std::chrono::steady_clock::now() < *waits_until_ && !std::ranges::all_of(expected_, has_answered);
  // A frame that is delivered may close a connection, and so change peers_.
  std::vector<std::pair<NodeId, std::deque<Held>>> released;
  for (auto& [id, peer] : peers_) {
    if (peer.held.empty() || !passes(peer)) continue;
    released.emplace_back(id, std::exchange(peer.held, {}));
    peer.held_bytes = 0;
  }
  for (auto& [id, frames] : released) {
    for (Held& held : frames)
      held.outgoing ? send(id, held.group, std::move(held.frame))
                    : receive(id, held.group, std::move(held.frame));
  }
}

void ProgressCheck::send(NodeId to, KeyspaceId group, Bytes frame) {
  if (stopped_) return;
  const auto found = peers_.find(to);
  if (found != peers_.end() && found->second.connected) {
    Peer& peer = found->second;
    if (!passes(peer)) return hold(peer, {true, group, std::move(frame)});
    const std::uint64_t batch = host_.last_batch();
    if (peer.keeps_marks && std::exchange(peer.batch_told, batch) != batch) {
      if (latest_.batch != batch) latest_ = progress_.mark(batch);
      host_.tell(to, latest_);
    }
  }
  host_.transmit(to, group, std::move(frame));  // the links count what they have to drop
}

void ProgressCheck::receive(NodeId from, KeyspaceId group, Bytes frame) {
  const auto found = peers_.find(from);
  if (stopped_ || found == peers_.end() || !found->second.connected) return;
  if (!passes(found->second)) return hold(found->second, {false, group, std::move(frame)});
  host_.deliver(from, group, std::move(frame));
}

void ProgressCheck::receive(NodeId from, const NodeMessage& message) {
  if (stopped_) return;
  if (const auto* mark = std::get_if<ProgressMark>(&message)) {
    if (expected_.contains(from)) marks_->note(from, *mark);  // strangers must not fill the file
  } else if (std::holds_alternative<AskLastMark>(message)) {
    host_.tell(from, LastMark{marks_->of(from)});
  } else if (const auto* last = std::get_if<LastMark>(&message)) {
    const auto verdict =
        last->yours ? progress_.judge(*last->yours, host_.last_batch()) : Progress::Verdict::consistent;
    if (verdict != Progress::Verdict::consistent) host_.contradicted(from, verdict);
    const auto found = peers_.find(from);
    if (stopped_ || found == peers_.end()) return;
    found->second.answered = true;
    found->second.asked = false;
    release();
  }
}

void ProgressCheck::pause(bool paused) {
  paused_ = paused;
  release();
}

void ProgressCheck::stop() {
  stopped_ = true;
  waiting_ = false;
  timer_.cancel();
}

}  // namespace quorate::runtime
