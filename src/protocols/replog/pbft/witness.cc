#include "replog/pbft/witness.h"

#include "core/codec.h"
#include "replog/pbft/pbft.h"
#include "replog/pbft/records.h"

namespace quorate::pbft {
namespace {

constexpr std::uint8_t prepare_phase = 0;
constexpr std::uint8_t commit_phase = 1;

witness::Endorsed endorsement_of(const Run& run, std::uint8_t phase) {
  return {run.view, phase, run.first, run.values.size(), digest_of(run)};
}

witness::Promised nothing_before(Epoch view) { return {Index(), {view.value, NodeId()}}; }

class PbftWitness final : public WitnessOf<Message, ViewRecord, RunRecord, Certificate, Proof, Value> {
 public:
  PbftWitness() : WitnessOf({.order = witness::Order::certificates, .reads_take_slots = true, .phases = 2}) {}

  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto* put = std::get_if<PutRecord>(&write);
      if (put == nullptr || put->value.empty()) continue;
      if (put->key == view_key) {
        if (const auto record = codec::decode<ViewRecord>(put->value))
          into.emplace_back(nothing_before(record->view));
      } else if (put->key.starts_with(run_prefix)) {
        if (const auto record = codec::decode<RunRecord>(put->value))
          into.emplace_back(endorsement_of(record->run, prepare_phase));
      } else if (put->key.starts_with(prepared_prefix)) {
        if (const auto certificate = codec::decode<Certificate>(put->value))
          into.emplace_back(endorsement_of(certificate->run, commit_phase));
      }
    }
  }

  byzantine_log::Factory confined_byzantine(Rng& rng) const override {
    Options options;
    options.interval = rng.between(2, 32);
    options.window = options.interval * rng.between(2, 8);
    options.states.interval = rng.between(4, 64);
    options.most_runs = rng.between(1, 4);
    options.most_values = rng.between(4, 64);
    return [options](const byzantine_log::Settings& settings, Recovered recovered) {
      return make_with(options, settings, std::move(recovered));
    };
  }

 protected:
  bool binds(std::uint8_t kind) const override {
    return kind == kind_of<PrePrepare> || kind == kind_of<Prepare> || kind == kind_of<Commit> ||
           kind == kind_of<ViewChange> || kind == kind_of<NewView>;
  }
  void bound(const Message& message, witness::Pledges& into) const override {
    if (const auto* proposal = std::get_if<PrePrepare>(&message)) {
      into.emplace_back(endorsement_of(run_of(*proposal), prepare_phase));
    } else if (const auto* vote = std::get_if<Prepare>(&message)) {
      into.emplace_back(witness::Endorsed{vote->view, prepare_phase, vote->first, 1, vote->run});
    } else if (const auto* commit = std::get_if<Commit>(&message)) {
      into.emplace_back(witness::Endorsed{commit->view, commit_phase, commit->first, 1, commit->run});
    } else if (const auto* change = std::get_if<ViewChange>(&message)) {
      into.emplace_back(nothing_before(change->view));
    } else {
      into.emplace_back(nothing_before(std::get<NewView>(message).view));
    }
  }
};

}  // namespace

const Witness& witness() {
  static const PbftWitness pbft;
  return pbft;
}

}  // namespace quorate::pbft
