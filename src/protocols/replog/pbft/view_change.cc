// A new primary (OSDI'99 §4.4). Whoever changes the view tells what it can prove: the latest stable
// checkpoint, and of each slot behind that the latest prepared run. What a quorum tells misses nothing that
// was committed anywhere.
#include <algorithm>

#include "replog/pbft/pbft.h"

namespace quorate::pbft {

void Pbft::change_view(Context& c, Epoch to) {
  view_ = to;
  changing_ = true;
  began_with_ = {};
  opening_.clear();
  rounds_.clear();
  early_.clear();
  new_view_due_.reset();
  suspects_ = false;
  patience_.lengthen();
  write(view_key, codec::encode(ViewRecord{view_, true, {}}));
  announce();
  broadcast(own_change());
  collect(c);
}

ViewChange Pbft::own_change() const {
  ViewChange change{view_, settings_.self, stable_, {}, {}};
  const Certificate* last = nullptr;
  for (const auto& [slot, certificate] : prepared_) {
    if (certificate.get() != last) change.prepared.push_back(*certificate);
    last = certificate.get();
  }
  notary_->sign(change);
  return change;
}

void Pbft::on(Context& c, NodeId from, ViewChange& m) {
  if (from != m.node || !votes()) return;
  if (m.view < view_ || (m.view == view_ && !changing_)) return;  // its status asks for the NEW-VIEW
  const auto known = changes_.find(from);
  if (known != changes_.end() && (known->second.view > m.view || known->second.signature == m.signature))
    return;
  if (from != settings_.self && !notary_->valid(m)) return;
  changes_.insert_or_assign(from, std::move(m));
  join(c);
  collect(c);
}

// One of f + 1 is honest, and had reason to give this view up. To the least of theirs, or a traitor could
// make everybody skip views.
void Pbft::join(Context& c) {
  if (!votes()) return;
  std::vector<Epoch> later;
  for (const auto& [node, change] : changes_) {
    if (change.view > view_) later.push_back(change.view);
  }
  if (later.size() > notary_->faults()) change_view(c, std::ranges::min(later));
  if (given_up()) change_view(c, view_.next());
}

// A replica that left its view alone would be missing from every quorum, and its VIEW-CHANGE would stand for
// ever as one of f + 1. So it leaves only if f others suspect the primary too, or if that has left itself.
bool Pbft::given_up() const {
  const auto left = [this](NodeId node) {
    const auto change = changes_.find(node);
    return change != changes_.end() && change->second.view > view_;
  };
  if (left(notary_->primary(view_)) && (!changing_ || new_view_due_)) return true;
  const auto complains = [&](NodeId node) {
    const auto peer = peers_.find(node);
    return left(node) || (peer != peers_.end() && peer->second.view == view_ && peer->second.suspects);
  };
  return suspects_ &&
         std::cmp_greater_equal(std::ranges::count_if(notary_->replicas(), complains), notary_->faults());
}

// The time of the new primary counts from when a quorum has given up the views before: till then nobody goes
// further, so those who are cut off do not run ahead. Who is ahead already is one of them: it may never be
// heard saying that it was for this view, too.
void Pbft::collect(Context& c) {
  if (!changing_) return;
  const auto gave_up =
      std::ranges::count_if(changes_, [this](const auto& change) { return change.second.view >= view_; });
  if (static_cast<std::size_t>(gave_up) < notary_->quorum()) return;
  if (!new_view_due_) new_view_due_ = c.env.now + patience_.limit();
  if (notary_->primary(view_) != settings_.self) return;
  NewView view{view_, {}, {}};
  for (const auto& [node, change] : changes_) {
    if (change.view == view_ && view.changes.size() < notary_->quorum()) view.changes.push_back(change);
  }
  if (view.changes.size() < notary_->quorum()) return;
  notary_->sign(view);
  enter(c, view);
}

void Pbft::on(Context& c, NodeId /*from*/, NewView& m) {
  if (m.view < view_ || (m.view == view_ && !changing_) || !notary_->valid(m)) return;
  enter(c, m);
}

void Pbft::enter(Context& c, const NewView& m) {
  view_ = m.view;
  changing_ = false;
  began_with_ = codec::encode(Message(m));
  new_view_due_.reset();
  suspects_ = false;
  rounds_.clear();
  early_.clear();
  std::erase_if(changes_, [this](const auto& change) { return change.second.view <= view_; });
  write(view_key, codec::encode(ViewRecord{view_, false, began_with_}));
  if (notary_->primary(view_) == settings_.self) send_others(began_with_);
  Opening opening = what_follows(m, options_.interval);
  next_ = opening.base.index.next();
  opening_.assign(std::move_iterator(opening.runs.begin()), std::move_iterator(opening.runs.end()));
  proposed_upto_ = 0;
  patience_.restart(c.env.now);  // the new primary has its own time
  announce();
  stabilize(c, opening.base);
  next_ = std::max(next_, stable_.index.next());
  open(c);
  propose();
  for (auto& [node, messages] : std::exchange(later_, {})) {
    for (Message& message : messages) receive(c, node, std::move(message));
  }
}

// Others may be in a view before this replica hears that it began.
void Pbft::keep_for_later(NodeId from, Epoch view, Message message) {
  constexpr std::size_t most = 16;
  const bool later = view > view_ || (view == view_ && changing_);
  if (!later) return;
  auto& kept = later_[from];
  if (kept.size() < most && room_for(codec::encoded_size(kept))) kept.push_back(std::move(message));
}

// Takes over what follows from the view changes, run by run, as the values are known here.
void Pbft::open(Context& c) {
  if (opening_.empty() || changing_) return;
  const Bytes null = null_value(view_);
  const Digest nothing = digest_of(null);
  while (!opening_.empty()) {
    Run& run = opening_.front();
    if (run.last() > stable_.index) {
      for (std::size_t i = 0; i < run.values.size(); ++i) {
        const Digest& value = run.values[i];
        if (value == nothing) learn(value, null, run.first + i);
        if (run.first + i > executed_ && !values_.contains(value)) return ask_for_values(c, {});
      }
      accept(std::move(run), {});
    }
    opening_.pop_front();
  }
  // What stands in them need not be proposed again.
  for (const auto& [first, round] : rounds_) {
    if (!round.run) continue;
    for (const Digest& digest : round.run->values) {
      const auto known = values_.find(digest);
      if (known == values_.end()) continue;
      const auto value = codec::decode<Value>(known->second.value);
      const auto waiting = value ? requests_.find(value->request.id) : requests_.end();
      if (waiting != requests_.end()) waiting->second.proposed = view_;
    }
  }
  propose();
}

}  // namespace quorate::pbft
