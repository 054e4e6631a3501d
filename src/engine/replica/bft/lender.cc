#include "replica/bft/lender.h"

namespace quorate::replica {
namespace {

// The asker may be a liar that wants to keep this node busy, or its disk full.
constexpr std::uint64_t scan_step_bytes = 256U << 10U;
constexpr Duration scan_pause = 2ms;
constexpr Duration shortest_loan = 500ms;
constexpr Duration longest_loan = 6h;
constexpr Duration loan_unasked = 3s;

}  // namespace

void Lender::on_frame(const Env& env, NodeId from, const AskOffer& frame) {
  const State& state = common_.state;
  if (common_.membership.find(from) == nullptr && !state.removed(from)) return;
  // Not while it is in the generation before: others may need the asker's vote to end that.
  if (frame.charter && common_.lineage.byzantine() &&
      state.generation().number == common_.lineage.now().number)
    common_.send(from, Charter{state.generation(), state.applied().membership});
  if (const auto known = loans_.find(from); known != loans_.end()) {
    Loan& loan = known->second;
    if (loan.attempt == frame.attempt) {
      loan.asked = env.now;
      if (!loan.scanned()) return;
      return frame.send ? snapshots_.send(env, {from, common_.epoch}, loan.state) : offer(from, loan);
    }
    if (env.now - loan.begun < shortest_loan) return;
    loans_.erase(known);
  }
  if (!state.settled() || state.applied().index < frame.least) return;  // it asks again
  // A removed member may be needed to end its generation. It gets nothing that was written later.
  const auto& past = state.generation().past;
  if (state.removed(from) && (past.empty() || past.back().end != state.applied().index)) return;
  // Members before the end of a generation keep its last checkpoint, and those behind it keep the end itself.
  // A member that stands at the end matches either, as the random attempt decides.
  const bool at_end = common_.generation_is_over() && frame.attempt % 2 == 1;
  const bool kept = !frame.current && !at_end && checkpoint_ && checkpoint_->meta.index >= frame.least;
  loans_.emplace(from, Loan{frame.attempt, kept ? *checkpoint_ : snapshots_.pin(), env.now, env.now});
  common_.host.set_timer(timer, env.now);
}

void Lender::work(const Env& env) {
  std::erase_if(loans_, [&](const auto& loan) {
    return env.now - loan.second.asked > loan_unasked || env.now - loan.second.begun > longest_loan;
  });
  bool more = false;
  for (auto& [to, loan] : loans_) {
    if (loan.scanned()) continue;
    scan(loan);
    if (loan.scanned()) offer(to, loan);
    more = more || !loan.scanned();
  }
  if (!loans_.empty()) common_.host.set_timer(timer, env.now + (more ? scan_pause : shortest_loan));
}

void Lender::scan(Loan& loan) {
  const std::uint64_t enough = loan.fingerprint.bytes() + scan_step_bytes;
  while (!loan.scanned() && loan.fingerprint.bytes() < enough) {
    if (!loan.cursor) {
      loan.cursor = loan.state.rows->cursor(storage::Table(loan.table));
      loan.cursor->seek("");
    }
    if (!loan.cursor->valid()) {
      loan.cursor.reset();
      ++loan.table;
      continue;
    }
    if (loan.table != 0 || loan.cursor->key() != complete_key)
      loan.fingerprint.add(loan.table, loan.cursor->key(), loan.cursor->value());
    loan.cursor->next();
  }
}

void Lender::offer(NodeId to, const Loan& loan) {
  common_.send(
      to, Offer{loan.attempt, loan.state.meta.index, loan.fingerprint.digest(), loan.fingerprint.bytes()});
}

}  // namespace quorate::replica
