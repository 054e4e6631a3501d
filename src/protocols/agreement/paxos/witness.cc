#include "agreement/paxos/witness.h"

#include "agreement/paxos/acceptor.h"
#include "agreement/paxos/paxos.h"
#include "core/codec.h"

namespace quorate::paxos {

namespace {

witness::Ballot seen(const Ballot& n) { return {n.round, n.node}; }

class PaxosWitness final : public WitnessOf<Message, Ballot, Proposal> {
 public:
  PaxosWitness() : WitnessOf({.order = witness::Order::slots, .epochs = false}) {}

  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      if (const auto* put = std::get_if<PutRecord>(&write)) record(*put, into);
    }
  }

 protected:
  bool binds(std::uint8_t kind) const override {
    return kind == kind_of<Prepare> || kind == kind_of<Promise> || kind == kind_of<Accepted>;
  }
  void bound(const Message& message, witness::Pledges& into) const override {
    if (const auto* prepare = std::get_if<Prepare>(&message)) {
      into.emplace_back(witness::Begun{{}, seen(prepare->n)});
    } else if (const auto* promise = std::get_if<Promise>(&message)) {
      into.emplace_back(witness::Promised{{}, seen(promise->n)});
    } else if (const auto* accepted = std::get_if<Accepted>(&message)) {
      into.emplace_back(witness::Accepted{{}, seen(accepted->n), EntryKind::payload, {}});
    }
  }

 private:
  static void record(const PutRecord& put, witness::Pledges& into) {
    if (put.value.empty()) {
      into.emplace_back(witness::Released{});
    } else if (put.key == round_key) {
      if (const auto round = codec::decode<std::uint64_t>(put.value))
        into.emplace_back(witness::Begun{{}, {*round, {}}});
    } else if (put.key == promised_key) {
      if (const auto promised = codec::decode<Ballot>(put.value))
        into.emplace_back(witness::Promised{{}, seen(*promised)});
    } else if (put.key == accepted_key) {
      if (auto accepted = codec::decode<Proposal>(put.value))
        into.emplace_back(
            witness::Accepted{{}, seen(accepted->n), EntryKind::payload, std::move(accepted->value)});
    }
  }
};

}  // namespace

const Witness& witness() {
  static const PaxosWitness paxos;
  return paxos;
}

}  // namespace quorate::paxos
