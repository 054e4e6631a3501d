#include "replog/hotstuff/witness.h"

#include <algorithm>

#include "core/codec.h"
#include "replog/hotstuff/hotstuff.h"
#include "replog/hotstuff/records.h"

namespace quorate::hotstuff {
namespace {

witness::Endorsed vote_for(Epoch view, const Digest& block) { return {view, 0, Index(), 1, block}; }

witness::Promised nothing_before(Epoch view) { return {Index(), {view.value, NodeId()}}; }

// A proposal binds nobody: a leader that starts again may make another one.
class HotStuffWitness final : public WitnessOf<Message, Promise, Block> {
 public:
  HotStuffWitness()
      : WitnessOf({.order = witness::Order::certificates, .reads_take_slots = true, .views_in_a_row = 3}) {}

  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto* put = std::get_if<PutRecord>(&write);
      if (put == nullptr || put->key != promise_key) continue;
      const auto promise = codec::decode<Promise>(put->value);
      if (!promise) continue;
      if (!promise->voted.none()) into.emplace_back(vote_for(promise->voted, promise->block));
      into.emplace_back(nothing_before(std::max(promise->voted, promise->wanted)));
    }
  }

  byzantine_log::Factory confined_byzantine(Rng& rng) const override {
    const std::string interval = std::to_string(rng.between(8, 128));
    const std::string values = std::to_string(rng.between(4, 64));
    return [interval, values](byzantine_log::Settings settings, Recovered recovered) {
      settings.options["state_interval"] = interval;
      settings.options["values"] = values;
      return make_hotstuff(settings, std::move(recovered));
    };
  }

 protected:
  bool binds(std::uint8_t kind) const override { return kind == kind_of<Vote> || kind == kind_of<NewView>; }
  void bound(const Message& message, witness::Pledges& into) const override {
    if (const auto* vote = std::get_if<Vote>(&message)) {
      into.emplace_back(vote_for(vote->view, vote->block));
    } else {
      into.emplace_back(nothing_before(std::get<NewView>(message).view));
    }
  }
};

}  // namespace

const Witness& witness() {
  static const HotStuffWitness hotstuff;
  return hotstuff;
}

}  // namespace quorate::hotstuff
