#include "replog/zab/witness.h"

#include <type_traits>

#include "core/alternatives.h"
#include "core/codec.h"
#include "replog/zab/messages.h"
#include "replog/zab/zab.h"

namespace quorate::zab {

namespace {

class ZabWitness final : public WitnessOf<Message, AcceptedEpoch, CurrentEpoch, Lost> {
 public:
  ZabWitness() : WitnessOf({.order = witness::Order::log, .epochs = true}) {}

  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto* put = std::get_if<PutRecord>(&write);
      if (put == nullptr) continue;
      if (put->key == accepted_epoch_key) {
        if (const auto accepted = codec::decode<AcceptedEpoch>(put->value))
          into.emplace_back(witness::Vote{accepted->epoch, accepted->abstains ? NodeId() : accepted->leader});
      } else if (put->key == current_epoch_key) {
        if (const auto current = codec::decode<CurrentEpoch>(put->value))
          into.emplace_back(witness::AcceptedAgain{Index(), {current->epoch.value, NodeId()}});  // all of it
      }
    }
  }

  replicated_log::Factory confined(Rng& rng) const override {
    Options options;
    options.max_open_bytes = rng.between(1, 4'000);
    options.max_reads = rng.between(2, 20);
    return [options](const replicated_log::Settings& settings, Recovered recovered) {
      return make_zab_with(options, settings, std::move(recovered));
    };
  }

  std::optional<witness::Read> read(const Bytes& encoded) const override {
    if (const auto of = kind(encoded); of != kind_of<Sync> && of != kind_of<SyncReply>) return {};
    const auto message = codec::decode<Message>(encoded);
    if (!message) return std::nullopt;
    if (const auto* ask = std::get_if<Sync>(&*message)) return witness::Read{ask->id, false, ask->mode, {}};
    const auto& reply = std::get<SyncReply>(*message);
    return witness::Read{reply.id, true, {}, reply.success ? reply.index : Index()};
  }

 protected:
  bool binds(std::uint8_t kind) const override {
    return kind == kind_of<FollowerInfo> || kind == kind_of<LeaderInfo> || kind == kind_of<AckEpoch> ||
           kind == kind_of<Ack> || kind == kind_of<Ping> || kind == kind_of<Resign>;
  }
  void bound(const Message& message, witness::Pledges& into) const override {
    if (const auto* resigned = std::get_if<Resign>(&message)) {
      if (resigned->lead) into.emplace_back(witness::HandsOver{});
      return;
    }
    with_alternative(message, [&](const auto& m) {
      if constexpr (std::is_same_v<std::decay_t<decltype(m)>, FollowerInfo>) {
        into.emplace_back(witness::Vote{m.accepted_epoch, {}});
      } else if constexpr (requires { m.epoch; }) {
        into.emplace_back(witness::Vote{m.epoch, {}});
      }
    });
  }
};

}  // namespace

const Witness& witness() {
  static const ZabWitness zab;
  return zab;
}

}  // namespace quorate::zab
