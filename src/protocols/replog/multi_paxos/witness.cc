#include "replog/multi_paxos/witness.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <vector>

#include "core/codec.h"
#include "replog/multi_paxos/acceptor.h"
#include "replog/multi_paxos/messages.h"
#include "replog/multi_paxos/multi_paxos.h"
#include "replog/multi_paxos/records.h"

namespace quorate::multi_paxos {

namespace {

// Each round is promised to one proposer alone, so votes are told by it.
witness::Ballot round(Epoch epoch) { return {epoch.value, {}}; }
witness::Ballot begun(const Ballot& ballot) { return {ballot.round.value, ballot.node}; }

class MultiPaxosWitness final
    : public WitnessOf<Message, Ballot, Vote, std::vector<Acceptor::Again>, Acceptor::Prefix> {
 public:
  MultiPaxosWitness() : WitnessOf({.order = witness::Order::slots, .epochs = true, .window = 1}) {}

  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    std::vector<Acceptor::Again> again;
    Acceptor::Prefix learnt;  // up to here values may have come without being accepted
    for (const Write& write : writes) {
      const auto* put = std::get_if<PutRecord>(&write);
      if (put == nullptr) continue;
      if (const auto slot = slot_of(put->key)) {
        behind_a_gap(*slot, put->value, into);
      } else if (put->key == promised_key) {
        if (const auto ballot = codec::decode<Ballot>(put->value)) {
          into.emplace_back(witness::Promised{{}, round(ballot->round)});
          into.emplace_back(witness::Begun{{}, begun(*ballot)});
        }
      } else if (put->key == again_key && !put->value.empty()) {
        if (auto found = codec::decode<std::vector<Acceptor::Again>>(put->value)) again = std::move(*found);
      } else if (put->key == decided_key) {
        if (const auto prefix = codec::decode<Acceptor::Prefix>(put->value)) learnt = *prefix;
      }
    }
    std::set<Index> appended;
    for (const Write& write : writes) {
      const auto* append = std::get_if<AppendEntries>(&write);
      if (append == nullptr) continue;
      for (const Entry& value : append->entries) {
        Epoch ballot = value.epoch;
        for (const auto& each : again) {
          if (value.index >= each.first && value.index <= each.last) ballot = std::max(ballot, each.round);
        }
        into.emplace_back(witness::Accepted{value.index, round(ballot), value.kind, value.payload,
                                            value.index <= learnt.decided});
        appended.insert(value.index);
      }
    }
    std::map<Index, Epoch> latest;  // a slot may have been accepted again more than once
    for (const auto& each : again) {
      for (Index slot = each.first; slot <= each.last; ++slot) {
        if (!appended.contains(slot)) latest[slot] = std::max(latest[slot], each.round);
      }
    }
    for (const auto& [slot, last] : latest) into.emplace_back(witness::AcceptedAgain{slot, round(last)});
  }

  std::optional<witness::Read> read(const Bytes& encoded) const override {
    if (const auto of = kind(encoded); of != kind_of<ReadIndex> && of != kind_of<ReadIndexReply>) return {};
    const auto message = codec::decode<Message>(encoded);
    if (!message) return std::nullopt;
    if (const auto* ask = std::get_if<ReadIndex>(&*message))
      return witness::Read{ask->id, false, ask->mode, {}};
    const auto& reply = std::get<ReadIndexReply>(*message);
    return witness::Read{reply.id, true, {}, reply.success ? reply.index : Index()};
  }

  replicated_log::Factory confined(Rng& rng) const override {
    Options options;
    options.max_open_bytes = rng.between(1, 4'000);
    options.max_ahead_bytes = rng.between(1, 2'000);
    options.max_reads = rng.between(2, 20);
    return [options](const replicated_log::Settings& settings, Recovered recovered) {
      return make_with(options, settings, std::move(recovered));
    };
  }

 protected:
  bool binds(std::uint8_t kind) const override {
    return kind == kind_of<Prepare> || kind == kind_of<Promise> || kind == kind_of<Accepted> ||
           kind == kind_of<HeartbeatReply> || kind == kind_of<Preempted>;
  }
  void bound(const Message& message, witness::Pledges& into) const override {
    if (const auto* prepare = std::get_if<Prepare>(&message))
      into.emplace_back(witness::Begun{{}, begun(prepare->ballot)});
    if (const auto* promise = std::get_if<Promise>(&message))
      into.emplace_back(witness::Promised{{}, round(promise->ballot.round)});
    if (const auto* reply = std::get_if<HeartbeatReply>(&message))
      into.emplace_back(witness::Promised{{}, round(reply->ballot.round)});
    if (const auto* preempted = std::get_if<Preempted>(&message))
      into.emplace_back(witness::Promised{{}, round(preempted->promised.round)});
    if (const auto* accepted = std::get_if<Accepted>(&message)) {
      constexpr std::uint64_t most = 1U << 16U;  // of one message; a forged one may tell of any number
      const Index last = std::min(accepted->last, accepted->first + most);
      for (Index slot = accepted->first; slot <= last; ++slot)
        into.emplace_back(witness::Accepted{slot, round(accepted->ballot.round), {}, {}});
    }
  }

 private:
  static void behind_a_gap(Index slot, const Bytes& record, witness::Pledges& into) {
    if (record.empty()) return into.push_back(witness::Released{slot});
    if (auto vote = codec::decode<Vote>(record)) {
      into.emplace_back(witness::Accepted{slot, round(vote->round), vote->value.kind, vote->value.payload});
    }
  }
};

}  // namespace

const Witness& witness() {
  static const MultiPaxosWitness multi_paxos;
  return multi_paxos;
}

}  // namespace quorate::multi_paxos
