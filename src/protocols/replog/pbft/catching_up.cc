// Time, and what was missed. A replica waits for its primary with a timer; and when nothing moves though
// something should, it repeats what it said, and asks what it lacks (TOCS'02 §4.5, status messages).
//
// What was executed is believed when f + 1 say it: one of them is honest. Values are known by their digests,
// whoever brings them.
#include <algorithm>

#include "replog/pbft/pbft.h"

namespace quorate::pbft {

namespace {
constexpr std::uint64_t most_told = 256;  // slots in one message
constexpr std::size_t most_asked = 64;    // values
}  // namespace

// The primary owes the oldest request. Without one it owes the next slot that this replica voted for.
void Pbft::watch(Instant now) {
  const std::uint64_t slot = next_ > executed_.next() ? ~executed_.value : 0;  // differs from every arrival
  patience_.await(arrivals_.empty() ? slot : oldest_arrival(), now);
  if (!patience_.over(now, false)) suspects_ = false;
}

// The primary gives up its own view too, though late. Otherwise a backup that left the view and a liar that
// is silent could stall it for ever.
bool Pbft::suspects(Instant now) const {
  if (changing_ || !votes() || alone() || lags()) return false;
  return patience_.over(now, behind() || notary_->primary(view_) == settings_.self);
}

// It would propose what was executed long ago, and would take the latest requests for impossible.
bool Pbft::unfit_to_lead() const {
  return !changing_ && !alone() && notary_->primary(view_) == settings_.self &&
         (bare_ || stable_.index > executed_ + options_.window);
}

void Pbft::tick(Context& c, bool stood_still) {
  const Instant now = c.env.now;
  if (stood_still && new_view_due_) new_view_due_ = now + patience_.limit();
  if (unfit_to_lead() || (changing_ && new_view_due_ && now >= *new_view_due_)) change_view(c, view_.next());
  const bool complains = !suspects_ && suspects(now);
  if (complains) {
    suspects_ = true;
    tell_all(status(false));
  }
  join(c);
  remind(now, announced_.first);
  if (lags()) {  // what it waits for may be done long since
    patience_.restart(now);
    suspects_ = false;
  }
  asked_.clear();
  open(c);  // a state may have replaced the values that it waited for
  ask_for_values(c, {});
  still_ = moves() ? 0 : still_ + 1;
  const bool wants = changing_ || patience_.waits() || behind() || !decided_.empty() || !opening_.empty() ||
                     (!rounds_.empty() && rounds_.rbegin()->first > executed_);
  if (wants && still_ % 4 == 1) push();
  const bool stuck = (wants && still_ % 2 == 1) || executed_ < stable_.index;
  constexpr unsigned rest = 8;
  if (stuck || still_ % rest == 0) tell_all(status(stuck));
}

bool Pbft::moves() {
  const Status now = status(false);
  const bool same = now.view == last_status_.view && now.changing == last_status_.changing &&
                    now.executed == last_status_.executed;
  last_status_ = now;
  return !same;
}

Status Pbft::status(bool stuck) const {
  return {view_, changing_, executed_, stable_.index, founded_.foundation.index, stuck, suspects_};
}

bool Pbft::behind() const {
  const auto ahead =
      std::ranges::count_if(peers_, [this](const auto& peer) { return peer.second.executed > executed_; });
  return static_cast<std::size_t>(ahead) > notary_->faults();
}

// Says again what others may not have heard.
void Pbft::push() {
  if (!votes()) return;
  if (changing_) {
    if (const auto mine = changes_.find(settings_.self); mine != changes_.end() && mine->second.view == view_)
      tell_all(mine->second);
    return;
  }
  for (const NodeId id : notary_->replicas()) {
    if (id != settings_.self) repeat_rounds(id, executed_);
  }
}

// The NEW-VIEW binds its primary, so it leaves only when it is durable.
void Pbft::tell_view(NodeId to) {
  if (!began_with_.empty()) send_encoded(to, began_with_);
}

void Pbft::tell_executed(NodeId to, Index behind) {
  if (behind < base_) return tell_founded(to);
  const auto from = log_.begin() + static_cast<std::ptrdiff_t>(behind - base_);
  const auto count = static_cast<std::ptrdiff_t>(std::min(executed_ - behind, most_told));
  tell(to, Executed{behind.next(), {from, from + count}});
}

// Tells one replica what it lacks, as far as this one knows.
void Pbft::help(NodeId to, const Status& m) {
  if (m.executed < executed_) tell_executed(to, m.executed);
  if (m.stable < stable_.index) tell(to, Stable{stable_});
  for (const auto& [index, history] : marks_) {
    if (index > std::max(m.stable, stable_.index))
      send(to, Checkpoint{index, history, notary_->sign_checkpoint(index, history)});
  }
  tell_states(to, m.founded);
  if (m.stuck && m.view == view_ && !m.changing) repeat_rounds(to, m.executed);
}

void Pbft::repeat_rounds(NodeId to, Index behind) {
  std::size_t told = 0;
  for (const auto& [first, round] : rounds_) {
    constexpr std::size_t most_rounds = 8;
    if (!round.run || round.run->last() <= behind) continue;
    if (++told > most_rounds) break;
    const auto mine = round.votes.find(settings_.self);
    if (mine == round.votes.end()) continue;
    if (notary_->primary(view_) == settings_.self && !round.votes.contains(to)) {
      PrePrepare again{view_, first, {}, mine->second.vote};
      for (const Digest& digest : round.run->values) {
        if (const auto known = values_.find(digest); known != values_.end())
          again.values.push_back(known->second.value);
      }
      if (again.values.size() == round.run->values.size()) tell(to, again);
    }
    tell(to, Prepare{view_, first, round.digest, mine->second.vote});
    if (round.commits.contains(settings_.self)) tell(to, Commit{view_, first, round.digest});
  }
}

void Pbft::on(Context& c, NodeId from, const Status& m) {
  if (notary_->knows(from)) peers_.insert_or_assign(from, m);
  if (m.suspects) join(c);
  if (changing_) announce();
  if (m.view < view_ || (m.view == view_ && m.changing)) tell_view(from);
  // Under load the sender is always a little behind, and needs no help for that.
  const bool idle = still_ != 0 && last_status_.executed == executed_;
  if (m.stuck || idle) help(from, m);
}

void Pbft::on(Context& c, NodeId from, Executed& m) {
  const Index before = executed_;
  for (std::size_t i = 0; i < std::min<std::size_t>(m.values.size(), most_told); ++i) {
    const Index slot = m.first + i;
    if (slot > executed_ && slot - executed_ <= 2 * most_told) vouched_[slot][from] = std::move(m.values[i]);
  }
  for (const auto& [slot, told] : vouched_) {
    const auto vouched = std::ranges::find_if(told, [&](const auto& each) {
      const auto same = std::ranges::count(told, each.second, &std::pair<const NodeId, Digest>::second);
      return static_cast<std::size_t>(same) > notary_->faults();
    });
    if (vouched != told.end()) decide(slot, vouched->second);
  }
  execute();
  ask_for_values(c, from);
  if (executed_ > before && behind()) tell_all(status(true));
}

std::vector<Digest> Pbft::missing() const {
  std::vector<Digest> lacks;
  for (const auto& [slot, digest] : decided_) {
    if (lacks.size() >= most_asked) return lacks;
    if (!values_.contains(digest)) lacks.push_back(digest);
  }
  for (const Run& run : opening_) {
    for (std::size_t i = 0; i < run.values.size() && lacks.size() < most_asked; ++i) {
      if (run.first + i > executed_ && !values_.contains(run.values[i])) lacks.push_back(run.values[i]);
    }
  }
  return lacks;
}

// Any replica will do, and the next time another one.
void Pbft::ask_for_values(Context& c, NodeId of) {
  std::vector<Digest> lacks = missing();
  std::erase_if(lacks, [this](const Digest& digest) { return !asked_.insert(digest).second; });
  if (!lacks.empty() && !alone()) tell(of ? of : any_other(c.env.rng), AskValues{std::move(lacks)});
}

void Pbft::on(Context& /*c*/, NodeId from, const AskValues& m) {
  Values found;
  std::size_t bytes = 0;
  for (const Digest& digest : m.values) {
    const auto known = values_.find(digest);
    if (known == values_.end()) continue;
    found.values.push_back(known->second.value);
    bytes += known->second.value.size();
    if (bytes >= settings_.max_batch_bytes || found.values.size() >= most_asked) break;
  }
  if (!found.values.empty()) tell(from, found);
}

void Pbft::on(Context& c, NodeId from, const Values& m) {
  const auto lacks = missing();
  if (lacks.empty() || m.values.size() > most_asked) return;
  bool more = false;
  for (const Bytes& value : m.values) {
    const Digest digest = digest_of(value);
    if (std::ranges::find(lacks, digest) == lacks.end()) continue;
    learn(digest, Bytes::copy(value.view()), slot_of(digest));  // a slice would keep the whole message
    more = true;
  }
  if (!more) return;
  open(c);
  execute();
  if (codec::encoded_size(m) >= settings_.max_batch_bytes) asked_.clear();  // the answer was cut short
  ask_for_values(c, from);
  if (!decided_.contains(executed_.next()) && behind()) tell_all(status(true));
}

Index Pbft::slot_of(const Digest& lacked) const {
  Index last;
  for (const auto& [slot, digest] : decided_) {
    if (digest == lacked) last = std::max(last, slot);
  }
  for (const Run& run : opening_) {
    if (std::ranges::find(run.values, lacked) != run.values.end()) last = std::max(last, run.last());
  }
  return last;
}

}  // namespace quorate::pbft
