#include "replica/bft/borrower.h"

#include <algorithm>
#include <utility>

#include "core/id_text.h"

namespace quorate::replica {
namespace {

constexpr Duration first_patience = 1s;
constexpr Duration time_for_a_byte = 100ns;  // at first

std::int64_t stretch(unsigned time_outs) { return std::int64_t{1} << std::min(time_outs, 12U); }

}  // namespace

void Borrower::seek(const Env& env, Index least) {
  if (source_ &&
      (env.now > source_->deadline || env.now - source_->progressed > common_.config.snapshot_timeout / 2))
    drop_source();
  if (asked_) choose_source(env);
  // Where every voter has answered, to wait longer is of no use.
  const bool answered = offers_.size() >= common_.counted([](NodeId) { return true; });
  if (!asked_ || (!source_ && (answered || env.now >= deadline_))) {
    if (asked_ && env.now >= deadline_) ++time_outs_;
    // Busy replicas have their latest checkpoint in common. Replicas that stand still have their current
    // state.
    asked_ = AskOffer{.attempt = env.rng.below(UINT64_MAX), .least = least, .current = attempts_ % 2 == 1};
    deadline_ = env.now + first_patience * stretch(time_outs_);
    ++attempts_;
    offers_.clear();
  }
  for (const NodeId voter : common_.counting()) {
    if (voter != common_.config.self) ask(voter);
  }
}

void Borrower::ask(NodeId voter) {
  if (!asked_) return;
  AskOffer frame = *asked_;
  frame.send = source_ && source_->node == voter && source_->next == 0;
  frame.charter = !source_ && attempts_ > common_.config.attempts_before_voting;
  common_.send(voter, frame);
}

void Borrower::stop() {
  drop_source();
  asked_.reset();
  attempts_ = time_outs_ = 0;
  offers_.clear();
  charters_.clear();
  failed_in_.clear();
}

void Borrower::on_frame(NodeId from, Charter frame) {
  const Generation& told = frame.generation;
  const Descriptor* runs = common_.lineage.find(told.protocol);
  const bool later = told.number > common_.lineage.now().number && !told.past.empty() &&
                     told.past.back().end > common_.committed;
  if (asked_ && later && runs != nullptr && runs->make_byzantine)
    charters_.insert_or_assign(from, std::move(frame));
}

std::optional<Charter> Borrower::charter() const {
  if (source_) return std::nullopt;
  for (const auto& each : charters_) {
    const auto tells = [&](NodeId voter) {
      const auto its = charters_.find(voter);
      return its != charters_.end() && its->second == each.second;
    };
    // From then on only the voters that it names count, so enough of these must have a state.
    const std::vector<NodeId> next = each.second.members.voters();
    const bool vouched = common_.one_honest(tells) && std::cmp_greater(std::ranges::count_if(next, tells),
                                                                       quorum::byzantine_faults(next.size()));
    if (vouched) return each.second;
  }
  return std::nullopt;
}

void Borrower::on_frame(const Env& env, NodeId from, Offer frame) {
  if (!asked_ || frame.attempt != asked_->attempt) return;
  offers_.try_emplace(from, std::move(frame));
  choose_source(env);
}

void Borrower::choose_source(const Env& env) {
  if (source_) return;
  const std::pair<const NodeId, Offer>* best = nullptr;
  for (const auto& each : offers_) {
    const bool proven = common_.one_honest([&](NodeId voter) {
      const auto its = offers_.find(voter);
      return its != offers_.end() && its->second == each.second;
    });
    const unsigned to_beat = best == nullptr ? attempts_ : failed_in_[best->first];
    if (proven && failed_in_[each.first] < to_beat) best = &each;
  }
  if (best == nullptr) return;
  const Duration allowed =
      4 * first_patience + time_for_a_byte * static_cast<std::int64_t>(best->second.bytes);
  source_ = Source{best->first, best->second, env.now, env.now + allowed * stretch(time_outs_)};
  ask(best->first);
}

void Borrower::drop_source() {
  if (!source_) return;
  failed_in_[source_->node] = attempts_;
  source_.reset();
  receiver_.close();
  common_.state.home().discard_staging();
}

bool Borrower::fits(Source& source, const SnapshotChunk& chunk) {
  Fingerprint& seen = source.fingerprint;
  for (const SnapshotRow& row : chunk.rows) seen.add(row.table, row.key.view(), row.value.view());
  return chunk.last ? seen.digest() == source.offer.fingerprint
                    : !chunk.rows.empty() && seen.bytes() <= source.offer.bytes;
}

std::optional<SnapshotMeta> Borrower::on_frame(const Env& env, NodeId from, SnapshotChunk frame) {
  if (!source_ || source_->node != from || frame.meta.index != source_->offer.index ||
      (source_->next != 0 && frame.transfer != source_->transfer)) {
    common_.send(from, SnapshotAck{.transfer = frame.transfer, .refused = true});
    return std::nullopt;
  }
  Source& source = *source_;
  if (frame.number != source.next) {
    common_.send(from, SnapshotAck{.transfer = frame.transfer, .next = source.next});
    return std::nullopt;
  }
  if (!fits(source, frame)) {
    common_.host.warn("node " + to_hex(from) + " sent another state than it offered: it lies, or is damaged");
    drop_source();
    return std::nullopt;
  }
  if (source.next == 0) receiver_.close();
  source.transfer = frame.transfer;
  source.progressed = env.now;
  frame.format = UINT32_MAX;  // no model is to parse rows before the fingerprint has proven them
  const auto taken = receiver_.chunk(from, frame, env.now);
  if (!taken) {
    common_.halt("receiving a snapshot: " + taken.error());
    return std::nullopt;
  }
  if (taken->ack.refused || taken->ack.next != ++source.next) {
    if (!taken->objection.empty())
      common_.host.warn("refused the state of node " + to_hex(from) + ": " + taken->objection);
    drop_source();
    return std::nullopt;
  }
  common_.send(from, taken->ack);
  return taken->completed ? std::optional(std::move(frame.meta)) : std::nullopt;
}

}  // namespace quorate::replica
