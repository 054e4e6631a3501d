// Clients. Each member asks for its host, and tells all replicas at once: who leads can neither invent a
// request nor keep one from the others, who wait for it with a timer (Castro, Liskov, OSDI'99 §4.1, §4.4).
#include <algorithm>

#include "replog/byzantine/replica.h"

namespace quorate::byzantine {
namespace {

// An empty request takes memory, too.
std::size_t weight_of(const Request& request) { return request.payload.size() + 512; }

}  // namespace

void Replica::refuse(std::uint64_t id, Refusal reason) {
  emit(byzantine_log::Refused{id, reason, announced_.first == settings_.self ? NodeId() : announced_.first});
}

// Never so many that the others would take the last of them for impossible.
void Replica::ask(Env& /*env*/, byzantine_log::Propose& request) {
  if (!is_member(settings_.self)) return refuse(request.id, Refusal::invalid);
  const auto known = clients_.by_node.find(settings_.self.value);
  const bool same_life = known != clients_.by_node.end() && known->second.life == origin_.lives;
  const std::uint64_t floor = same_life ? known->second.floor : 0;
  const bool full = next_number_ + request.payloads.size() > floor + Clients::most_ahead / 2 ||
                    waiting_bytes_[settings_.self] > states_.most_waiting_bytes / 2;
  if (full) return refuse(request.id, Refusal::busy);
  const auto valid = [this](const Bytes& payload) { return settings_.valid(settings_.self, payload); };
  if (settings_.valid != nullptr && !std::ranges::all_of(request.payloads, valid))
    return refuse(request.id, Refusal::invalid);  // its number would stay open for ever
  for (Bytes& payload : request.payloads) order(EntryKind::payload, false, std::move(payload));
}

// A read is a request that changes nothing: what was executed before it came is in front of it in the log.
// All that come while one is under way share the next.
void Replica::ask(Env& /*env*/, byzantine_log::ReadBarrier& request) {
  if (!is_member(settings_.self)) return refuse(request.id, Refusal::invalid);
  reads_.push_back(request.id);
  order_reads();
}

void Replica::order_reads() {
  if (reads_.empty() || reads_under_way_.first != 0) return;
  reads_under_way_ = {order(EntryKind::noop, false, {}), std::exchange(reads_, {})};
}

void Replica::answer_reads() {
  if (reads_under_way_.first == 0 || clients_.awaits({settings_.self, origin_.lives, reads_under_way_.first}))
    return;
  emit(byzantine_log::ReadReady{std::move(reads_under_way_.second), executed_});
  reads_under_way_ = {};
  order_reads();
}

std::uint64_t Replica::order(EntryKind kind, bool checkpoint, Bytes payload) {
  byzantine::Request request{
      {settings_.self, origin_.lives, next_number_++}, kind, checkpoint, std::move(payload), {}};
  notary().sign(request);
  broadcast_common(std::move(request));
  return next_number_ - 1;
}

bool Replica::sound(const byzantine::Request& request) const {
  if (request.kind != EntryKind::payload && request.kind != EntryKind::noop) return false;
  return is_member(request.id.client) &&
         (settings_.valid == nullptr || settings_.valid(request.id.client, request.payload));
}

bool Replica::genuine(const byzantine::Request& request) const {
  if (!sound(request)) return false;
  const auto known = requests_.find(request.id);
  return (known != requests_.end() && known->second.request == request) || notary().genuine(request);
}

void Replica::hear(Env& env, NodeId from, byzantine::Request& m) {
  if (!sound(m) || !clients_.awaits(m.id) || requests_.contains(m.id)) return;
  std::size_t& bytes = waiting_bytes_[m.id.client];
  if (from != settings_.self && bytes > states_.most_waiting_bytes) return;
  if (from != m.id.client && !notary().genuine(m)) return;
  bytes += weight_of(m);
  arrivals_.emplace(++last_arrival_, m.id);
  if (from == m.id.client && from != settings_.self) unchecked_.insert(last_arrival_);
  const RequestId id = m.id;
  requests_.emplace(id, Waiting{std::move(m), last_arrival_, {}, env.now});
  propose();
}

void Replica::look_at(NodeId from, const byzantine::Request& m) const {
  const bool checks = from != m.id.client || announced_.first == settings_.self;
  if (checks && m.payload.size() <= worth_hashing_twice && clients_.awaits(m.id)) (void)genuine(m);
}

void Replica::drop_forged(std::size_t most) {
  for (; most != 0 && !unchecked_.empty(); --most) {
    const RequestId id = arrivals_.at(unchecked_.extract(unchecked_.begin()).value());
    if (notary().genuine(requests_.at(id).request)) continue;
    // Only a liar sends that on its own link. One at a time, its forgeries would restart the timer for
    // minutes.
    std::vector<RequestId> forged{id};
    for (const std::uint64_t arrival : unchecked_) {
      if (arrivals_.at(arrival).client == id.client) forged.push_back(arrivals_.at(arrival));
    }
    for (const RequestId& each : forged) forget(each);
  }
}

void Replica::repeat_requests(Instant now, NodeId leader) {
  constexpr std::size_t most = 16;
  std::size_t told = 0;
  for (const auto& [arrival, id] : arrivals_) {
    const Waiting& waiting = requests_.at(id);
    if (now - waiting.came < settings_.heartbeat || ++told > most) break;
    for (const NodeId to : notary().replicas()) {
      if (to != settings_.self && (id.client == settings_.self || to == leader))
        tell_common(to, waiting.request);
    }
  }
}

bool Replica::admit(const RequestId& id) {
  const std::uint64_t life = clients_.life_of(id.client);
  const bool counts = clients_.admit(id);
  forget(id);
  if (clients_.life_of(id.client) != life) forget_executed();  // its earlier life is over
  return counts;
}

void Replica::forget(const RequestId& id) {
  const auto request = requests_.extract(id);
  if (!request) return;
  arrivals_.erase(request.mapped().arrival);
  unchecked_.erase(request.mapped().arrival);
  waiting_bytes_[id.client] -= weight_of(request.mapped().request);
}

// Those that will never be executed any more, or were within a state that was brought.
void Replica::forget_executed() {
  std::vector<RequestId> over;
  for (const auto& [id, waiting] : requests_) {
    if (!clients_.awaits(id)) over.push_back(id);
  }
  for (const RequestId& id : over) forget(id);
}

}  // namespace quorate::byzantine
