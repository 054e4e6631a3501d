#include "replog/raft/witness.h"

#include <type_traits>

#include "core/alternatives.h"
#include "core/codec.h"
#include "replog/raft/messages.h"
#include "replog/raft/raft.h"

namespace quorate::raft {

namespace {

class RaftWitness final : public WitnessOf<Message, HardState, Lost> {
 public:
  RaftWitness() : WitnessOf({.order = witness::Order::log, .epochs = true}) {}

  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto* put = std::get_if<PutRecord>(&write);
      if (put == nullptr || put->key != hard_state_key) continue;
      if (const auto hard = codec::decode<HardState>(put->value))
        into.emplace_back(witness::Vote{hard->term, hard->voted_for});
    }
  }

  replicated_log::Factory confined(Rng& rng) const override {
    Options options;
    options.max_open_bytes = rng.between(1, 4'000);
    options.max_reads = rng.between(2, 20);
    return [options](const replicated_log::Settings& settings, Recovered recovered) {
      return make_raft_with(options, settings, std::move(recovered));
    };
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

 protected:
  // Answers tell the term of who gives them.
  bool binds(std::uint8_t kind) const override {
    return kind == kind_of<RequestVoteReply> || kind == kind_of<PreVoteReply> ||
           kind == kind_of<AppendEntriesReply> || kind == kind_of<HeartbeatReply> ||
           kind == kind_of<TimeoutNow>;
  }
  void bound(const Message& message, witness::Pledges& into) const override {
    if (std::holds_alternative<TimeoutNow>(message)) return into.push_back(witness::HandsOver{});
    const auto* canvassed = std::get_if<PreVoteReply>(&message);
    if (canvassed != nullptr && canvassed->vote_granted) return;  // tells the term that was asked about
    with_alternative(message, [&](const auto& m) {
      if constexpr (requires { m.term; }) into.emplace_back(witness::Vote{m.term, {}});
    });
  }
};

}  // namespace

const Witness& witness() {
  static const RaftWitness raft;
  return raft;
}

}  // namespace quorate::raft
