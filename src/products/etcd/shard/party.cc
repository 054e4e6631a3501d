#include "etcd/shard/party.h"

#include <utility>

namespace quorate::shard {
namespace {

constexpr NodeId coordinator_id{1};
NodeId id_of_share(std::size_t share) { return NodeId(share + 2); }

}  // namespace

Party::Party(const atomic_commit::Factory& make, NodeId self, Records records)
    : records_(std::move(records)) {
  Recovered recovered;
  recovered.records = records_;
  protocol_ = make({.self = self, .members = {}}, std::move(recovered));
  Env env{now_, rng_};
  protocol_->start(env);
  carry_out();
}

Party Party::coordinator(const atomic_commit::Factory& make, Records records) {
  return {make, coordinator_id, std::move(records)};
}

// A participant hears only of its coordinator, so it need not know which share it is.
Party Party::participant(const atomic_commit::Factory& make, Records records) {
  return {make, id_of_share(0), std::move(records)};
}

void Party::step(atomic_commit::Protocol::In input) {
  Env env{now_, rng_};
  protocol_->step(env, std::move(input));
  carry_out();
}

void Party::carry_out() {
  std::optional<Ticket> written;
  for (auto& effect : protocol_->take()) {
    if (auto* send = std::get_if<Send<Bytes>>(&effect)) messages_[send->to] = std::move(send->message);
    if (const auto* timer = std::get_if<SetTimer>(&effect)) timer_ = timer->id;
    if (const auto* persist = std::get_if<Persist>(&effect)) {
      written = persist->ticket;
      for (const Write& write : persist->writes) {
        const auto& record = std::get<PutRecord>(write);
        record.value.empty() ? void(records_.erase(record.key)) : void(records_[record.key] = record.value);
      }
    }
    const auto* emit = std::get_if<Emit<atomic_commit::Event>>(&effect);
    if (emit == nullptr) continue;
    if (const auto* asked = std::get_if<atomic_commit::AskVote>(&emit->event)) asked_ = *asked;
    if (const auto* outcome = std::get_if<atomic_commit::Outcome>(&emit->event)) outcome_ = *outcome;
    if (const auto* ended = std::get_if<atomic_commit::Ended>(&emit->event)) commits_ = ended->committed;
  }
  if (written) step(Persisted{*written});
}

Bytes Party::message_to(NodeId node) const {
  const auto at = messages_.find(node);
  return at == messages_.end() ? Bytes() : at->second;
}

void Party::begin(const std::vector<Bytes>& works) {
  atomic_commit::Begin begin;
  for (const Bytes& work : works) begin.parts.push_back({id_of_share(begin.parts.size()), work});
  step(Ask<atomic_commit::Request>{std::move(begin)});
}

void Party::hear_share(std::size_t share, Bytes message) {
  step(Receive<Bytes>{id_of_share(share), std::move(message)});
}

void Party::lose_patience() {
  now_ += 1h;
  if (timer_) step(TimerFired{*timer_});
}

Bytes Party::message_to_share(std::size_t share) const { return message_to(id_of_share(share)); }
void Party::hear_coordinator(Bytes message) { step(Receive<Bytes>{coordinator_id, std::move(message)}); }
void Party::vote(bool yes) { step(Ask<atomic_commit::Request>{atomic_commit::Vote{asked_->id, yes, {}}}); }
Bytes Party::message_to_coordinator() const { return message_to(coordinator_id); }

}  // namespace quorate::shard
