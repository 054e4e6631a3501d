#include "replica/bft/adapter.h"

#include <algorithm>
#include <utility>

#include "core/alternatives.h"
#include "replica/bft/council.h"

namespace quorate::replica {
namespace {

constexpr std::size_t most_kept_entries = 512;  // each is a whole batch

bool names_its_signer(NodeId signer, const Bytes& payload) {
  if (payload.empty()) return true;  // a read
  if (payload.size() > longest_signed_entry) return false;
  const auto entry = codec::decode<SignedEntry>(payload);
  return entry && entry->signer == signer;
}

class Adapter final : public replicated_log::Protocol {
 public:
  Adapter(std::unique_ptr<byzantine_log::Protocol> inner, Event first)
      : inner_(std::move(inner)), first_(std::move(first)) {}

  void start(Env& env) override {
    tell(std::move(first_), {});
    if (!inner_) return;
    inner_->start(env);
    pass_on();
  }
  void step(Env& env, In&& input) override {
    if (!inner_) return;
    inner_->step(env, std::move(input));
    pass_on();
  }
  [[nodiscard]] std::optional<std::string> check_invariants() const override {
    return inner_ ? inner_->check_invariants() : std::nullopt;
  }
  [[nodiscard]] std::string describe() const override { return inner_ ? inner_->describe() : "has no vote"; }
  [[nodiscard]] std::string explain(const Bytes& message) const override {
    return inner_ ? inner_->explain(message) : "{}";
  }

 private:
  void pass_on() {
    for (auto& effect : inner_->take())
      with_alternative(effect, [this](auto& each) { pass(std::move(each)); });
  }
  void pass(Effect<Bytes, Event> effect) { effects_.push_back(std::move(effect)); }
  void pass(Emit<byzantine_log::Event> emit) {
    with_alternative(emit.event, [&](auto& event) { translate(std::move(event), emit.after); });
  }

  void tell(Event event, Ticket after) { effects_.emplace_back(Emit<Event>{std::move(event), after}); }
  void translate(Event event, Ticket after) { tell(std::move(event), after); }
  void translate(byzantine_log::Committed event, Ticket after) {
    for (Entry& entry : event.entries) entry.kind = signed_entry;
    if (event.checkpoint) event.entries.back().kind = signed_checkpoint;
    tell(replicated_log::Committed{std::move(event.entries)}, after);
  }
  void translate(const byzantine_log::SendSnapshot& event, Ticket after) {
    tell(replicated_log::Restore{{event.index, {}, {}, {}}}, after);
  }
  static void translate(const byzantine_log::Restore& /*done by now*/, Ticket /*after*/) {}
  static void translate(const byzantine_log::MembershipChanged& /*told at the start*/, Ticket /*after*/) {}

  std::unique_ptr<byzantine_log::Protocol> inner_;
  Event first_;
};

}  // namespace

std::unique_ptr<replicated_log::Protocol> adapt(const byzantine_log::Factory& make,
                                                const replicated_log::Settings& settings,
                                                const Signing& signing, Recovered recovered, Part part) {
  const SnapshotMeta state = recovered.snapshot.value_or(SnapshotMeta{{}, {}, settings.initial, {}});
  if (signing.foresight != nullptr) *signing.foresight = nullptr;  // it was the last protocol's
  byzantine_log::Settings its;
  static_cast<replicated_log::Settings&>(its) = settings;
  its.first_leader = {};  // a late node does not know it, and all must begin in the same view
  its.keep_entries = std::min(its.keep_entries, most_kept_entries);
  its.keys = signing.keys;
  its.domain = signing.domain;
  its.valid = names_its_signer;
  its.host_fetches_states = true;
  its.bare = part == Part::bare;
  its.foresight = signing.foresight;
  const bool runs = part != Part::none && state.membership.find(settings.self) != nullptr;
  return std::make_unique<Adapter>(runs ? make(its, std::move(recovered)) : nullptr,
                                   replicated_log::MembershipChanged{state.membership, state.index, true});
}

}  // namespace quorate::replica
