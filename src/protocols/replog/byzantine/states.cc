// States that travel. The digest of a state at a checkpoint is signed by each replica that came to it; f + 1
// of them are a proof, and whoever brings the state is not asked. The log is cut only where there is one, or
// nobody who lacks what was cut could go on.
#include <algorithm>

#include "replog/byzantine/replica.h"

namespace quorate::byzantine {

bool Replica::keeps_state(Index before, std::size_t bytes, bool asked) {
  behind_foundation_ += bytes;
  const bool keeps = executed_.value / states_.interval != before.value / states_.interval ||
                     behind_foundation_ >= states_.bytes || asked;
  if (keeps) behind_foundation_ = 0;
  return keeps;
}

void Replica::ask(Env& /*env*/, byzantine_log::SnapshotAvailable& request) {
  const SnapshotMeta& meta = request.meta;
  host_durable_ = std::max(host_durable_, meta.index);
  if (const auto own = foundations_.find(meta.index);
      own != foundations_.end() && own->second.state.empty()) {
    own->second.state = meta.digest;
    const Digest digest = digest_of(own->second);
    broadcast_common(Testimony{meta.index, digest, notary().sign_state(digest)});
  }
  cut();
}

void Replica::tell_states(NodeId to, Index known) {
  if (known < founded_.foundation.index && !founded_.signatures.empty()) tell_common(to, founded_);
  for (const auto& [index, foundation] : foundations_) {
    if (index <= known || foundation.state.empty()) continue;
    const Digest digest = digest_of(foundation);
    tell_common(to, Testimony{index, digest, notary().sign_state(digest)});
  }
}

void Replica::tell_founded(NodeId to) {
  Founded founded = founded_;
  founded.needed = true;
  tell_common(to, founded);
}

void Replica::hear(Env& /*env*/, NodeId from, Testimony& m) {
  if (m.index <= founded_.foundation.index) return;
  constexpr std::size_t most = 4;
  auto& told = testimonies_[from];
  told.insert_or_assign(m.index, std::move(m));
  if (told.size() > most) told.erase(told.begin());
  count_testimonies();
}

void Replica::look_at(NodeId from, const Testimony& m) const {
  if (m.index > founded_.foundation.index) (void)notary().genuine(from, m);
}

void Replica::look_at(NodeId /*from*/, const Founded& m) const {
  if (m.foundation.index > founded_.foundation.index) (void)notary().proves(m);
}

// Most replicas came to something else, honest ones among them.
bool Replica::contradicted(Index index, const Digest& own) const {
  std::map<Digest, std::size_t> others;
  return std::ranges::any_of(testimonies_, [&](const auto& told) {
    const auto at = told.second.find(index);
    return at != told.second.end() && at->second.foundation != own &&
           ++others[at->second.foundation] > notary().replicas().size() / 2;
  });
}

void Replica::count_testimonies() {
  for (auto own = foundations_.rbegin(); own != foundations_.rend(); ++own) {
    const auto& [index, foundation] = *own;
    if (foundation.state.empty()) continue;
    Founded founded{foundation, {}, false};
    const Digest digest = digest_of(foundation);
    if (contradicted(index, digest))
      return halt("its state at entry " + to_string(index) + " " + std::string(byzantine_log::state_differs));
    for (const auto& [node, told] : testimonies_) {
      const auto at = told.find(index);
      const bool same = at != told.end() && at->second.foundation == digest;
      if (same && founded.signatures.size() <= notary().faults() && notary().genuine(node, at->second))
        founded.signatures.push_back({node, at->second.signature});
    }
    if (founded.signatures.size() <= notary().faults()) continue;
    founded_ = std::move(founded);
    return cut();
  }
}

// Behind a state that is durable here, proven, and in front of everything that others may ask for.
void Replica::cut() {
  const Foundation& foundation = founded_.foundation;
  const Index index = foundation.index;
  foundations_.erase(foundations_.begin(), foundations_.upper_bound(index));
  for (auto& [node, told] : testimonies_) told.erase(told.begin(), told.upper_bound(index));
  if (index <= cut_ || index > host_durable_ || index > executed_ || !may_forget(index)) return;
  cut_ = index;
  write(founded_key, codec::encode(founded_));
  writes_.emplace_back(SnapshotTaken{{index, foundation.epoch, foundation.membership, foundation.state}});
  forget_log(index);
}

// Any replica is asked for the state, and after a while another one; who tells instead of a later state is
// asked for that.
void Replica::hear(Env& env, NodeId from, Founded& m) {
  const bool newer = m.foundation.index > founded_.foundation.index;
  const bool instead = wanted_ && from == wanted_from_ && m.foundation.index > wanted_->foundation.index;
  const bool wanted =
      m.needed && m.foundation.index > executed_ && (!wanted_ || instead || env.now >= wanted_until_);
  if ((!newer && !wanted) || !notary().proves(m)) return;
  m.needed = false;
  if (wanted) {
    constexpr int long_enough = 20;
    if (!instead) wanted_from_ = any_other(env.rng);
    wanted_ = m;
    wanted_until_ = env.now + long_enough * settings_.election_timeout;
    if (settings_.host_fetches_states) {
      emit(byzantine_log::SendSnapshot{settings_.self, view(), m.foundation.index});
    } else {
      tell_common(wanted_from_, AskState{m.foundation.index});
    }
  }
  if (!newer) return;
  founded_ = std::move(m);
  cut();
}

void Replica::hear(Env& /*env*/, NodeId from, const AskState& m) {
  if (settings_.host_fetches_states) return;
  if (m.index != founded_.foundation.index) return tell_founded(from);
  if (states_under_way_.insert(from).second) emit(byzantine_log::SendSnapshot{from, view(), m.index});
}

// A host that started again has not kept the state; of the next checkpoint it will.
void Replica::ask(Env& /*env*/, byzantine_log::SnapshotDelivered& request) {
  states_under_way_.erase(request.to);
  if (request.ok || !is_member(settings_.self)) return;
  if (checkpoint_asked_ != 0 && clients_.awaits({settings_.self, origin_.lives, checkpoint_asked_})) return;
  checkpoint_asked_ = order(EntryKind::noop, true, {});
}

void Replica::ask(Env& /*env*/, byzantine_log::SnapshotReceived& request) {
  if (bare_ && request.meta.index >= executed_) {
    bare_ = false;
    state_came();
  }
  if (!wanted_ || request.meta.index != wanted_->foundation.index) return;
  const Founded wanted = *std::exchange(wanted_, std::nullopt);
  if (settings_.host_fetches_states) request.meta.digest = wanted.foundation.state;  // the host has checked
  if (request.meta.digest != wanted.foundation.state || wanted.foundation.index <= executed_) return;
  if (wanted.foundation.index >= founded_.foundation.index) founded_ = wanted;
  restore(wanted);
}

void Replica::restore(const Founded& founded) {
  const Foundation& foundation = founded.foundation;
  executed_ = logged_ = cut_ = host_durable_ = foundation.index;
  clients_ = foundation.clients;
  foundations_.clear();
  behind_foundation_ = 0;  // as at those that came to this state by themselves
  const SnapshotMeta meta{foundation.index, foundation.epoch, foundation.membership, foundation.state};
  write(founded_key, codec::encode(founded));
  writes_.emplace_back(SnapshotTaken{meta});
  emit(byzantine_log::Restore{meta});
  forget_executed();
  answer_reads();
  go_on_from(foundation);
}

}  // namespace quorate::byzantine
