// Stands around a protocol, passes everything on, and tells the checks what the protocol wrote, committed and
// claimed. Gated events count when the protocol's host would be told them.
#pragma once

#include <algorithm>
#include <map>
#include <memory>
#include <type_traits>
#include <utility>
#include <vector>

#include "core/byzantine_log.h"
#include "core/gate.h"
#include "core/replicated_log.h"
#include "sim/judges/checks.h"
#include "sim/judges/read_judge.h"

namespace quorate::sim {

class Probe {
 public:
  virtual ~Probe() = default;
  // The replica is about to hear that its writes up to this one are durable: what waited for them counts by
  // now, be it that a client is answered by it at once.
  virtual void durable(Instant now, Ticket upto) = 0;
  [[nodiscard]] virtual bool stepped() const = 0;  // since its invariants were looked at
};

// `Told` is the Event of replicated_log or of byzantine_log. They differ in what is committed, and in states.
template <class Told>
class ProbeOf final : public Driver<replicated_log::Request, Told>, public Probe {
 public:
  using Inner = Driver<replicated_log::Request, Told>;

  ProbeOf(NodeId node, std::unique_ptr<Inner> inner, const replicated_log::Settings& settings,
          const Witness& witness, Checks& checks, const ReadJudge& reads)
      : node_(node),
        inner_(std::move(inner)),
        settings_(settings),
        members_(settings.initial),
        witness_(&witness),
        checks_(&checks),
        reads_(&reads) {}

  void start(Env& env) override {
    inner_->start(env);
    now_ = env.now;
    look();
  }
  void step(Env& env, typename Inner::In&& input) override {
    now_ = env.now;
    if (const auto* persisted = std::get_if<Persisted>(&input)) {
      release(persisted->upto);
    } else if (const auto* receive = std::get_if<Receive<Bytes>>(&input)) {
      if (const auto read = witness_->read(receive->message); read && !read->answered)
        asked_by(receive->from, *read);
    } else if (const auto* ask = std::get_if<Ask<replicated_log::Request>>(&input)) {
      if (const auto* read = std::get_if<replicated_log::ReadBarrier>(&ask->request)) asked(*read);
      if (const auto* state = std::get_if<replicated_log::SnapshotAvailable>(&ask->request))
        checks_->offers(node_, state->meta);
      // Where members may lie the host fetches states itself, and tells the checks.
      if (const auto* state = std::get_if<replicated_log::SnapshotReceived>(&ask->request);
          state && !byzantine)
        checks_->state_durable(node_, state->meta.index);
    }
    inner_->step(env, std::move(input));
    look();
  }
  bool advise(Env& env, const Advice& advice) override {
    now_ = env.now;
    const bool heeded = inner_->advise(env, advice);
    look();
    return heeded;
  }
  void durable(Instant now, Ticket upto) override {
    now_ = now;
    release(upto);
  }
  [[nodiscard]] bool stepped() const override { return stepped_; }
  // Whether they hold can change with a step only.
  [[nodiscard]] std::optional<std::string> check_invariants() const override {
    return std::exchange(stepped_, false) ? inner_->check_invariants() : std::nullopt;
  }
  [[nodiscard]] std::string describe() const override { return inner_->describe(); }
  [[nodiscard]] std::string explain(const Bytes& message) const override { return inner_->explain(message); }
  [[nodiscard]] Epoch known_epoch() const override { return inner_->known_epoch(); }

 private:
  static constexpr bool byzantine = std::is_same_v<Told, byzantine_log::Event>;
  using Committed = std::conditional_t<byzantine, byzantine_log::Committed, replicated_log::Committed>;

  void look() {
    stepped_ = true;
    inner_->take_into(fresh_);
    for (const auto& effect : fresh_) {
      if (const auto* persist = std::get_if<Persist>(&effect)) {
        checks_->wrote(node_, persist->ticket, persist->writes);
      } else if (const auto* send = std::get_if<Send<Bytes>>(&effect)) {
        if (const auto read = witness_->read(send->message))
          read->answered ? answers(send->to, *read) : asks(*read);
      } else if (const auto* emit = std::get_if<Emit<Told>>(&effect)) {
        if (const auto* restore = std::get_if<replicated_log::Restore>(&emit->event))
          checks_->restores_soon(node_, restore->meta.index);
        if (!gate_.holds_copy(effect)) tell(emit->event);
      }
    }
    move_effects(fresh_, this->effects_);
  }

  void release(Ticket upto) {
    gate_.open(upto);
    while (const auto effect = gate_.release()) tell(std::get<Emit<Told>>(*effect).event);
  }

  void tell(const Told& event) {
    if (const auto* committed = std::get_if<Committed>(&event)) {
      checks_->committed(node_, committed->entries);
    } else if (const auto* leader = std::get_if<replicated_log::LeaderChanged>(&event)) {
      leads_ = leader->leader == node_ ? leader->epoch : Epoch();
      if (leader->leader == node_) checks_->leads(node_, leader->epoch);
    } else if (const auto* ready = std::get_if<replicated_log::ReadReady>(&event)) {
      for (const std::uint64_t id : ready->ids) judge(id, ready->index);
    } else if (const auto* refused = std::get_if<replicated_log::Refused>(&event)) {
      std::erase_if(asked_, [&](const ReadJudge::Asked& each) { return each.id == refused->id; });
    } else if (const auto* restore = std::get_if<replicated_log::Restore>(&event)) {
      checks_->restored(node_, restore->meta.index);
    } else if (const auto* changed = std::get_if<replicated_log::MembershipChanged>(&event)) {
      coming_.reset();
      (changed->committed ? members_ : coming_.emplace()) = changed->membership;
    }
  }

  // Asked again, it is the same read: an answer to what was asked first is fresh enough.
  void asked(const replicated_log::ReadBarrier& read) {
    if (std::ranges::find(asked_, read.id, &ReadJudge::Asked::id) != asked_.end()) return;
    asked_.push_back(asked_now(read.id, read.mode));
  }
  [[nodiscard]] ReadJudge::Asked asked_now(std::uint64_t id, replicated_log::ReadMode mode) const {
    return {id, mode, now_, leads_, checks_->judge_of(node_).latest_epoch(), checks_->fresh_from(node_)};
  }

  void judge(std::uint64_t id, Index index) {
    const auto at = std::ranges::find(asked_, id, &ReadJudge::Asked::id);
    if (at == asked_.end()) return;
    judge(*at, index);
    asked_.erase(at);
  }
  void judge(const ReadJudge::Asked& asked, Index index) {
    // Where members may lie, leading gives no right to answer: each read is ordered.
    const bool leads = !byzantine && !asked.leads.none() && asked.leads == leads_;
    const ProtocolJudge& protocol = checks_->judge_of(node_);
    const Membership* members = protocol.members_at(node_);
    const auto by = [&](const Membership& counted) {
      return reads_->ready(node_, asked, index, leads, now_, counted, settings_, protocol.rule());
    };
    auto broken = by(members != nullptr ? *members : members_);
    if (broken && members == nullptr && coming_) broken = by(*coming_);
    // A new leader may learn of a decided change, and count by it, before it tells its host anything.
    if (broken && members == nullptr && checks_->membership() && index >= checks_->membership_index())
      broken = by(*checks_->membership());
    if (broken) checks_->fail("fresh reads", std::move(*broken));
  }

  // Reads at followers. The leader is asked for what their clients asked for, and owes the same as for its
  // own; one request may stand for earlier ones, too.
  void asks(const witness::Read& read) {
    using replicated_log::ReadMode;
    if (read.mode == ReadMode::lease &&
        std::ranges::find(asked_, ReadMode::quorum, &ReadJudge::Asked::mode) != asked_.end())
      checks_->fail("fresh reads",
                    "node " + to_string(node_) +
                        " asks for a lease to answer reads that are to be confirmed by a quorum");
  }
  void asked_by(NodeId from, const witness::Read& read) {
    auto& known = of_others_[from];
    if (std::ranges::find(known, read.id, &ReadJudge::Asked::id) != known.end()) return;
    constexpr std::size_t remembered = 64;  // also after the answer: a late copy is no new request
    if (known.size() == remembered) known.erase(known.begin());
    known.push_back(asked_now(read.id, read.mode));
  }
  void answers(NodeId to, const witness::Read& read) {
    auto& known = of_others_[to];
    const auto at = std::ranges::find(known, read.id, &ReadJudge::Asked::id);
    if (at == known.end()) return;
    if (!read.index.none()) return judge(*at, read.index);
    known.erase(at);  // refused: the next copy is judged by its own arrival
  }

  NodeId node_;
  std::unique_ptr<Inner> inner_;
  replicated_log::Settings settings_;
  Membership members_;                // as it tells
  std::optional<Membership> coming_;  // in force before that is told: its entry must be executed first
  const Witness* witness_;
  Checks* checks_;
  const ReadJudge* reads_;
  Instant now_{};
  Epoch leads_;  // none while another does
  std::vector<ReadJudge::Asked> asked_;
  std::map<NodeId, std::vector<ReadJudge::Asked>> of_others_;
  std::vector<Effect<Bytes, Told>> fresh_;
  mutable bool stepped_ = false;
  Gate<Told> gate_;
};

}  // namespace quorate::sim
