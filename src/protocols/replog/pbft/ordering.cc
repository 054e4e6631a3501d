// The normal case (OSDI'99 §4.2): the primary proposes runs of values, one behind the other, and each goes
// through three phases. A replica's vote is its PREPARE, and the primary's stands in the PRE-PREPARE.
#include <algorithm>

#include "replog/byzantine/screen.h"
#include "replog/pbft/pbft.h"

namespace quorate::pbft {

bool Pbft::leads() const {
  return !changing_ && opening_.empty() && notary_->primary(view_) == settings_.self && !unfit_to_lead();
}

bool Pbft::between_watermarks(Index slot) const {
  return slot > stable_.index && slot - stable_.index <= options_.window;
}

void Pbft::propose() {
  const auto under_way = [this] {
    return std::count_if(rounds_.begin(), rounds_.end(), [this](const auto& round) {
      return round.second.run && round.second.run->last() > executed_;
    });
  };
  if (!leads() || proposed_upto_ == last_arrival_) return;
  drop_forged();
  for (auto open = static_cast<std::size_t>(under_way()); open < options_.most_runs; ++open) {
    const std::vector<Bytes> values = next_values();
    if (values.empty()) return;
    Run run{view_, next_, {}};
    for (const Bytes& value : values) run.values.push_back(digest_of(value));
    const PrePrepare message{view_, run.first, values, notary_->vote(digest_of(run))};
    send_others(codec::encode(Message(message)));
    accept(std::move(run), values);
  }
}

// No run goes over a checkpoint, so that whoever begins behind a stable one begins with a whole run.
std::vector<Bytes> Pbft::next_values() {
  std::vector<Bytes> values;
  std::size_t bytes = 0;
  const Index limit = block_end(next_, options_.interval);
  for (auto at = arrivals_.upper_bound(proposed_upto_);
       at != arrivals_.end() && values.size() < options_.most_values && bytes < settings_.max_batch_bytes;
       ++at) {
    const Index slot = next_ + values.size();
    if (slot > limit || !between_watermarks(slot)) break;
    proposed_upto_ = at->first;
    Waiting& waiting = requests_.at(at->second);
    if (std::exchange(waiting.proposed, view_) == view_) continue;
    values.push_back(codec::encode(Value{view_, waiting.request}));
    bytes += values.back().size();
  }
  return values;
}

// What no client signed is not proposed. That it was executed before is no reason to refuse it: replicas come
// to know that at different times. It is not executed again.
bool Pbft::acceptable(const Bytes& value) const {
  const auto decoded = byzantine::decode_screened<Value>(value);
  if (!decoded || decoded->view != view_) return false;
  return genuine(decoded->request);
}

// Runs are accepted in order. Slots that this replica executed on the word of others need no run.
bool Pbft::due(const PrePrepare& m) const {
  const bool follows = m.first <= std::max(next_, executed_.next());
  return opening_.empty() && follows && between_watermarks(m.first + (m.values.size() - 1));
}

// Whether so many bytes of one sender's messages may wait for their turn.
bool Pbft::room_for(std::size_t bytes) const {
  constexpr std::size_t most_batches = 16;
  return bytes <= most_batches * settings_.max_batch_bytes;
}

void Pbft::on(Context& /*c*/, NodeId from, PrePrepare& m) {
  const NodeId primary = notary_->primary(view_);
  if (m.view != view_ || changing_) return keep_for_later(from, m.view, std::move(m));
  if (primary == settings_.self || m.values.empty() || m.first < next_) return;
  const Index last = m.first + (m.values.size() - 1);
  if (last < m.first || last > block_end(m.first, options_.interval)) return;
  std::size_t bytes = 0;  // only the last value may go over the limit of a batch
  for (std::size_t i = 0; i + 1 < m.values.size(); ++i) bytes += m.values[i].size();
  if (bytes > settings_.max_batch_bytes) return;
  if (!due(m)) {
    constexpr std::size_t most_early = 64;
    if (from == primary && early_.size() < most_early && room_for(codec::encoded_size(early_)))
      early_.insert_or_assign(m.first, std::move(m));
    return;
  }
  Run run = run_of(m);
  const Digest digest = digest_of(run);
  const bool sound = notary_->voted(primary, digest, m.vote) &&
                     std::ranges::all_of(m.values, [this](const Bytes& value) { return acceptable(value); });
  if (!sound) return;
  rounds_[m.first].votes[primary] = {digest, m.vote, true};
  accept(std::move(run), m.values);
}

void Pbft::take_early(Context& c) {
  while (!early_.empty() && (early_.begin()->first < next_ || due(early_.begin()->second))) {
    auto next = early_.extract(early_.begin());
    if (next.key() >= next_) on(c, notary_->primary(view_), next.mapped());
  }
}

// From here on this replica is bound: in this view these slots have no other run. What it votes for it also
// has, so whatever is prepared can be had from f + 1 honest replicas.
void Pbft::accept(Run run, const std::vector<Bytes>& values) {
  Round& round = rounds_[run.first];
  round.digest = digest_of(run);
  RunRecord record{run, values};
  const Digest nothing = values.empty() ? digest_of(null_value(run.view)) : Digest();
  for (std::size_t i = 0; i < run.values.size(); ++i) {
    if (i < values.size()) {
      learn(run.values[i], values[i], run.first + i);
    } else if (run.values[i] == nothing) {  // other values are durable at their first voters
      record.values.push_back(values_.at(run.values[i]).value);
    }
  }
  const RecordKey key = key_of(run_prefix, run);
  records_[key] = run.last();
  write(key, codec::encode(record));
  next_ = run.last().next();
  const Prepare vote{view_, run.first, round.digest, notary_->vote(round.digest)};
  const bool told = !values.empty() && notary_->primary(view_) == settings_.self;  // by its PRE-PREPARE
  told ? void(own_staged_.emplace_back(vote)) : broadcast(vote);
  round.run = std::move(run);
}

void Pbft::on(Context& /*c*/, NodeId from, Prepare& m) {
  if (m.view != view_ || changing_) return keep_for_later(from, m.view, std::move(m));
  if (!between_watermarks(m.first)) return;
  Round& round = rounds_[m.first];
  if (!notary_->knows(from)) return count_votes(m.first);  // a learner's own
  Round::Vote& vote = round.votes[from];
  if (vote.run == m.run && vote.vote == m.vote) return;
  vote = {std::move(m.run), std::move(m.vote), from == settings_.self};
  count_votes(m.first);
}

// Signatures are verified when there are enough of them, and no more than a quorum needs.
void Pbft::count_votes(Index first) {
  Round& round = rounds_.at(first);
  if (!round.run || round.prepared || round.votes_for(round.digest) < notary_->quorum()) return;
  for (auto& [node, vote] : round.votes) {
    if (vote.run != round.digest || vote.checked || round.checked_votes() >= notary_->quorum()) continue;
    vote.checked = notary_->voted(node, vote.run, vote.vote);
    if (!vote.checked) vote.run.clear();
  }
  if (round.checked_votes() >= notary_->quorum()) prepared(round);
}

// The certificate is durable before anybody hears of it: the next view is told of it, whatever happens here.
void Pbft::prepared(Round& round) {
  auto certificate = std::make_shared<Certificate>(Certificate{*round.run, {}});
  for (const auto& [node, vote] : round.votes) {
    if (vote.run == round.digest && vote.checked && certificate->votes.size() < notary_->quorum())
      certificate->votes.push_back({node, vote.vote});
  }
  const RecordKey key = key_of(prepared_prefix, *round.run);
  records_[key] = round.run->last();
  write(key, codec::encode(*certificate));
  keep(std::move(certificate));
  round.prepared = true;
  broadcast(Commit{view_, round.run->first, round.digest});
}

void Pbft::keep(std::shared_ptr<const Certificate> certificate) {
  const Run& run = certificate->run;
  for (Index slot = run.first; slot <= run.last(); ++slot) {
    auto& latest = prepared_[slot];
    if (latest == nullptr || latest->run.view < run.view) latest = certificate;
  }
}

void Pbft::on(Context& /*c*/, NodeId from, Commit& m) {
  if (m.view != view_ || changing_) return keep_for_later(from, m.view, std::move(m));
  if (!between_watermarks(m.first)) return;
  Round& round = rounds_[m.first];
  if (notary_->knows(from)) round.commits[from] = std::move(m.run);
  count_commits(m.first);
}

void Pbft::count_commits(Index first) {
  Round& round = rounds_.at(first);
  if (!round.prepared || round.committed || round.commits_for(round.digest) < notary_->quorum()) return;
  round.committed = true;
  const Run run = *round.run;
  for (std::size_t i = 0; i < run.values.size(); ++i) decide(run.first + i, run.values[i]);
  execute();
}

}  // namespace quorate::pbft
