// Views and time (§4, "view synchronisation"; the paper leaves it to a pacemaker). A view begins with a
// certificate of the one before, or where a quorum waits no longer. Who waits in vain tells the next leader:
// that one gathers a quorum's wishes, and tells all; and if it does not, the one behind it is told, too. So
// nobody runs ahead, and a change of leader costs one message from each and one to each.
#include <algorithm>

#include "replog/hotstuff/hotstuff.h"

namespace quorate::hotstuff {

void HotStuff::enter(Epoch view) {
  if (view <= view_) return;
  view_ = view;
  early_.reset();
  announce(notary_->leader(view_), notary_->turn_of(view_));
}

// It is proven. The next leader gets more time, until something is executed.
void HotStuff::enter(const Passage& passage) {
  promise_.passage = passage;
  patience_.lengthen();
  enter(passage.view);
}

// The timer runs through the views of a turn: blocks that leave out the oldest request buy a leader no time.
void HotStuff::settled(Context& c) {
  record();
  if (!fault_.empty()) return;
  patience_.await(oldest_arrival(), c.env.now);
  if (const Epoch turn = notary_->turn_of(view_); std::exchange(timed_, turn) != turn) {
    patience_.restart(c.env.now);
    next_wish_ = {};
    asked_ = 0;
  }
  if (!doubts(c.env.now)) {
    doubted_ = 0;
    seconded_ = false;
  }
  propose();
  record();
  ask_for_blocks();
}

// A replica that gave up a turn alone would be missing from every quorum until the next one. So it first asks
// the next leader, and then those behind it, whether they wait too.
void HotStuff::watch_leader(Instant now, bool lacks) {
  const Epoch next = notary_->turn_after(view_);
  const bool backed = seconded_ || promise_.wanted >= next;
  if (!backed && doubts(now)) {
    NodeId other = settings_.self;
    while (other == settings_.self) other = notary_->leader(next + doubted_++ * options_.turn);
    tell(other, Doubt{notary_->turn_of(view_), lacks, false});
  }
  // A leader that lacks blocks can propose none, and spares the others their time-out.
  const bool unfit = notary_->leader(view_) == settings_.self && lacking_ > patience_.limit() / 2;
  if (!unfit && !(backed && patience_.over(now, lacks))) {
    asked_ = 0;
    return;
  }
  if (now < next_wish_) return;
  next_wish_ = now + patience_.limit() / 2;
  if (!unfit) return want(next, notary_->leader(next + asked_++ * options_.turn));
  for (const NodeId replica : notary_->replicas()) want(next, replica);
}

void HotStuff::on(Context& c, NodeId from, const Doubt& m) {
  if (!votes() || m.turn != notary_->turn_of(view_) || !doubts(c.env.now)) return;
  seconded_ = seconded_ || !m.lacks;
  if (!m.answer && !branch_to(promise_.highest).lacks) tell(from, Doubt{m.turn, false, true});
}

void HotStuff::tick(Context& c, bool /*stood_still*/) {
  const bool lacks = branch_to(promise_.highest).lacks.has_value();
  lacking_ = lacks ? lacking_ + settings_.heartbeat : Duration();
  if (votes() && !alone()) watch_leader(c.env.now, lacks);
  // The leader that got this replica's vote may have begun the next view, and wait for work.
  remind(c.env.now, notary_->leader(std::max(view_, promise_.voted.next())));
  const std::pair now(view_, executed_);
  still_ = std::exchange(last_tick_, now) == now ? still_ + 1 : 0;
  constexpr unsigned rest = 8;
  const bool stuck = lacks || (still_ != 0 && patience_.waits());
  if (stuck && still_ % 2 == 1) repeat();
  if ((stuck || still_ % rest == 2) && !alone()) tell(any_other(c.env.rng), status(false));
}

void HotStuff::want(Epoch view, NodeId of) {
  if (view > promise_.wanted) {
    promise_.wanted = view;
    changed_ = true;
  }
  send(of, NewView{view, promise_.highest, notary_->want(view)});
}

std::size_t HotStuff::wishes_for(Epoch view) const {
  return static_cast<std::size_t>(
      std::ranges::count_if(wishes_, [&](const auto& wish) { return wish.second.view == view; }));
}

void HotStuff::on(Context& /*c*/, NodeId from, NewView& m) {
  if (m.highest.view > promise_.highest.view) {
    if (!notary_->proves(m.highest)) return;
    raise(m.highest);
  }
  const bool leads = notary_->leader(view_) == settings_.self && proposed_ < view_;
  if (from != settings_.self && (m.view < view_ || (m.view == view_ && !leads)))
    return tell(from, News{{}, promise_.highest, promise_.passage});
  if (m.view < view_ || !notary_->wants(from, m)) return;
  const Epoch view = m.view;
  m.highest = {};  // it may be unchecked, and of any size
  wishes_.insert_or_assign(from, std::move(m));
  if (from != settings_.self && view == notary_->turn_after(view_) && votes()) {
    seconded_ = true;  // release 0.2 tells of its doubts in no other way
    if (from == notary_->leader(view_)) want(view, notary_->leader(view));
  }
  if (view > view_ && wishes_for(view) >= notary_->quorum()) pass(view);
}

void HotStuff::pass(Epoch view) {
  Passage passage{view, {}};
  for (const auto& [node, wish] : wishes_) {
    if (wish.view == view && passage.signatures.size() < notary_->quorum())
      passage.signatures.push_back({node, wish.signature});
  }
  enter(passage);
  propose();
  if (proposed_ == view_) return;  // that tells all
  tell_all(News{{}, promise_.highest, promise_.passage});
  if (notary_->leader(view_) != settings_.self) want(view_, notary_->leader(view_));
}

}  // namespace quorate::hotstuff
