#include "replog/slots/witness.h"

#include <algorithm>
#include <utility>

#include "core/alternatives.h"
#include "core/codec.h"
#include "replog/slots/instances.h"
#include "replog/slots/messages.h"
#include "replog/slots/slot_log.h"

namespace quorate::slots {

namespace {

class SlotWitness final : public WitnessOf<Message, Value, Configuration> {
 public:
  SlotWitness(const Witness& agreement, AgreementFactory make)
      : WitnessOf({.order = witness::Order::slots,
                   .epochs = false,
                   .reads_take_slots = true,
                   .window = Options{}.window}),
        agreement_(&agreement),
        make_(std::move(make)) {}

  void written(std::span<const Write> writes, witness::Pledges& into) const override {
    for (const Write& write : writes) {
      const auto* put = std::get_if<PutRecord>(&write);
      auto own = put == nullptr ? std::nullopt : slot_record(put->key);
      if (!own) continue;
      const std::size_t first = into.size();
      const Write record = PutRecord{std::move(own->second), put->value};
      agreement_->written({&record, 1}, into);
      place(into, first, own->first);
    }
  }

  void told(const Bytes& message, witness::Pledges& into) const override {
    const auto inner = within(message);
    if (!inner) return;
    const std::size_t first = into.size();
    agreement_->told(inner->second, into);
    place(into, first, inner->first);
  }

  // Those of the agreement count on behind the log's own.
  std::uint8_t kind(const Bytes& message) const override {
    const auto inner = within(message);
    if (!inner) return WitnessOf::kind(message);
    return static_cast<std::uint8_t>(
        most_alternatives + std::min<unsigned>(agreement_->kind(inner->second), most_alternatives - 1));
  }

  std::string value_in_words(std::string_view encoded) const override {
    const auto value = codec::decode<Value>(Bytes::copy(encoded));
    if (!value || value->origin.none()) return std::string(encoded);
    if (value->kind == EntryKind::noop) return "no-op";
    return value->kind == EntryKind::membership ? "membership" : value->payload.str();
  }

  // The window stays: the judges count on the one of the nature.
  replicated_log::Factory confined(Rng& rng) const override {
    Options options;
    options.max_queued = rng.between(1, 8);
    options.max_queued_bytes = rng.between(1, 4'000);
    options.max_reads = rng.between(2, 20);
    return [options, make = make_](const replicated_log::Settings& settings, Recovered recovered) {
      return make_slot_log(settings, std::move(recovered), make, options);
    };
  }

  Bytes forge(Choices& choices, const Bytes& /*value*/) const override {
    auto message = codec::generate<Message>(choices);
    auto* in_slot = std::get_if<InSlot>(&message);
    if (in_slot != nullptr && choices.below(8) != 0) {
      const bool sound = choices.below(8) != 0;
      in_slot->message =
          agreement_->forge(choices, sound ? codec::encode(codec::generate<Value>(choices)) : Bytes());
    }
    return codec::encode(message);
  }

  std::vector<codec::Sample> samples() const override {
    auto all = WitnessOf::samples();
    for (const auto& sample : agreement_->samples()) all.push_back(sample);
    return all;
  }

 private:
  // The slot and the message that is for its agreement, without a copy: it is asked for each message.
  static std::optional<std::pair<Index, Bytes>> within(const Bytes& message) {
    codec::detail::Reader in(message);
    if (in.varint() != kind_of<InSlot>) return std::nullopt;
    (void)in.varint();  // the length of the struct
    const Index slot(in.varint());
    Bytes inner = in.bytes(in.varint());
    if (!in.ok()) return std::nullopt;
    return std::pair(slot, std::move(inner));
  }

  // What the agreement says of itself it says of this slot; its values are those of slots.
  static void place(witness::Pledges& pledges, std::size_t first, Index slot) {
    for (std::size_t i = first; i < pledges.size(); ++i) {
      with_alternative(pledges[i], [&](auto& pledge) {
        if constexpr (requires { pledge.slot; }) pledge.slot = slot;
      });
      auto* accepted = std::get_if<witness::Accepted>(&pledges[i]);
      if (accepted == nullptr || accepted->payload.empty()) continue;
      if (auto value = codec::decode<Value>(accepted->payload)) {
        accepted->kind = value->kind;
        accepted->payload = std::move(value->payload);
      }
    }
  }

  const Witness* agreement_;
  AgreementFactory make_;
};

}  // namespace

std::unique_ptr<const Witness> witness_over(const Witness& agreement, AgreementFactory make) {
  return std::make_unique<SlotWitness>(agreement, std::move(make));
}

}  // namespace quorate::slots
