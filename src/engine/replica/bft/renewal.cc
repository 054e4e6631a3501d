#include "replica/bft/renewal.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "core/id_text.h"

namespace quorate::replica {

void Renewal::ask() {
  AskRenewal frame{common_.config.incarnation};
  const Lineage& lineage = common_.lineage;
  if (lineage.present()) frame.ends = std::max(*lineage.present(), lineage.now().number);
  for (const NodeId voter : common_.counting()) {
    if (voter != common_.config.self) common_.send(voter, frame);
  }
}

void Renewal::on_frame(NodeId from, const Present& frame) {
  if (!common_.lineage.forgetful() || frame.incarnation != common_.config.incarnation ||
      !common_.counts(from))
    return;
  answers_.insert_or_assign(from, frame.generation);
  const std::vector<NodeId> voters = common_.counting();
  std::vector<std::uint64_t> told;
  for (const NodeId voter : voters) {
    if (const auto its = answers_.find(voter); its != answers_.end()) told.push_back(its->second);
  }
  const std::size_t liars = quorum::byzantine_faults(voters.size());
  if (told.size() <= liars) return;
  std::ranges::sort(told);
  const bool first = !common_.lineage.present();
  common_.lineage.note_present(told[liars]);
  if (first && common_.lineage.forgetful()) ask();
}

// The asker may be a liar that wants one generation after the other. So each vote doubles the next pause.
void Renewal::on_frame(const Env& env, NodeId from, const AskRenewal& frame) {
  const Lineage& lineage = common_.lineage;
  if (common_.membership.find(from) == nullptr || !common_.membership.votes(common_.config.self)) return;
  Asker& asker = askers_[from];
  if (std::exchange(asker.incarnation, frame.incarnation) != frame.incarnation) asker.present.reset();
  answer(env, from, asker);
  const bool can = lineage.byzantine() && !lineage.forgetful() &&
                   common_.state.generation().number == lineage.now().number;
  if (!can || !frame.ends || *frame.ends < lineage.now().number || env.now < asker.next_vote) return;
  constexpr unsigned most_doublings = 11;
  asker.next_vote = env.now + common_.config.periodic_interval * (2 << std::min(asker.votes, most_doublings));
  if (asker.votes++ == 0)
    common_.host.warn("node " + to_hex(from) + " has lost its votes, and asks for a new generation");
  motions_.renew(env);
}

void Renewal::answer(const Env& env, NodeId to, Asker& asker) {
  if (asker.present) return common_.send(to, Present{asker.incarnation, *asker.present});
  if (std::exchange(asker.reading, true)) return;
  auto done = [this, to, &asker, incarnation = asker.incarnation](const Outcome<Index>& fresh) {
    asker.reading = false;
    if (!fresh || asker.incarnation != incarnation) return;
    asker.present = common_.lineage.now().number;
    common_.send(to, Present{incarnation, *asker.present});
  };
  reads_.read(env, replicated_log::ReadMode::quorum, std::move(done));
}

}  // namespace quorate::replica
