#include "replog/pbft/liar.h"

#include <algorithm>

#include "core/codec.h"
#include "replog/pbft/pbft.h"

namespace quorate::pbft {

Liar::Liar(const byzantine_log::Settings& settings, Recovered recovered)
    : byzantine::Liar(settings, make_pbft, std::move(recovered)),
      interval_(options_of(settings).interval),
      window_(options_of(settings).window),
      notary_(notary(settings.self)) {}

Notary Liar::notary(NodeId of) const {
  return {of, replicas(), settings().keys, {settings().domain, begins(), window_}};
}

Bytes Liar::invented_value(Epoch view) const { return codec::encode(Value{view, invention()}); }

Proof Liar::false_checkpoint(Rng& rng, Index behind) const {
  const Index index = block_end(behind + rng.between(1, window_), interval_);
  const Digest history = digest_of(invented_value());
  return {index, history,
          forge(rng, [&](NodeId liar) { return notary(liar).sign_checkpoint(index, history); })};
}

ViewChange Liar::empty_change(NodeId liar, Epoch view) const {
  ViewChange change{view, liar, {begins(), {}, {}}, {}, {}};
  notary(liar).sign(change);
  return change;
}

std::vector<Bytes> Liar::agree(const Bytes& heard) {
  const auto message = codec::decode<Message>(heard);
  if (!message) return {};
  const auto encoded = [](const Message& answer) { return codec::encode(answer); };
  if (const auto* vote = std::get_if<Prepare>(&*message)) {
    return {encoded(Prepare{vote->view, vote->first, vote->run, notary_.vote(vote->run)}),
            encoded(Commit{vote->view, vote->first, vote->run})};
  }
  if (const auto* mark = std::get_if<Checkpoint>(&*message))
    return {
        encoded(Checkpoint{mark->index, mark->history, notary_.sign_checkpoint(mark->index, mark->history)})};
  if (const auto* change = std::get_if<ViewChange>(&*message)) {
    if (std::ranges::find(changes_, change->node, &ViewChange::node) == changes_.end())
      changes_.push_back(*change);
    return {encoded(empty_change(settings().self, change->view))};
  }
  if (std::holds_alternative<AskValues>(*message)) return {encoded(Values{{invented_value()}})};
  if (const auto* asked = std::get_if<AskState>(&*message)) bring_state(*asked);
  return {};
}

Bytes Liar::bend(Rng& rng, const Bytes& message) const {
  return bend_as<Message>(message, [&](const auto& m) -> decltype(lie(rng, m)) { return lie(rng, m); });
}

// A command that no client signed, a command twice, another order, or other slots.
Message Liar::lie(Rng& rng, PrePrepare m) const {
  switch (rng.below(5)) {
    case 0: m.values.back() = invented_value(m.view); break;
    case 1: m.values.push_back(m.values.front()); break;
    case 2: std::ranges::reverse(m.values); break;
    case 3: m.first = m.first + (rng.chance(0.5) ? m.values.size() : window_); break;
    default: m.first = m.first - std::min(m.first.value - 1, rng.between(1, interval_));
  }
  m.vote = notary_.vote(digest_of(run_of(m)));
  return m;
}

// A vote for another run, or a vote with the signature of another run.
Message Liar::lie(Rng& rng, Prepare m) const {
  const Digest other = digest_of(invented_value());
  if (rng.chance(0.5)) m.run = other;
  m.vote = notary_.vote(other);
  return m;
}

Message Liar::lie(Rng& rng, Checkpoint m) const {
  const Digest other = digest_of(invented_value());
  if (rng.chance(0.5)) m.history = other;
  m.signature = notary_.sign_checkpoint(m.index, other);
  return m;
}

Message Liar::lie(Rng& rng, ViewChange m) const {
  switch (rng.below(4)) {
    case 0: m.prepared.clear(); break;
    case 1:
      m.prepared.clear();
      m.stable = false_checkpoint(rng, m.stable.index);
      break;
    case 2: {
      const Run run{m.view.prev(), m.stable.index.next(), {digest_of(invented_value())}};
      m.prepared = {{run, forge(rng, [&](NodeId liar) { return notary(liar).vote(digest_of(run)); })}};
      break;
    }
    default:  // old votes, replayed as those of the latest view
      for (Certificate& each : m.prepared) each.run.view = m.view.prev();
  }
  notary_.sign(m);
  return m;
}

// Each of these hides what was prepared.
Message Liar::lie(Rng& rng, NewView m) const {
  const ViewChange own = empty_change(settings().self, m.view);
  switch (rng.below(5)) {
    case 0: m.changes = {own}; break;
    case 1: std::ranges::fill(m.changes, own); break;
    case 2:
      for (ViewChange& change : m.changes) change.prepared.clear();
      break;
    case 3:
      m.changes = changes_;
      m.changes.push_back(own);
      break;
    default:
      for (ViewChange& change : m.changes) {
        if (with(change.node)) change = empty_change(change.node, m.view);
      }
  }
  notary_.sign(m);
  return m;
}

// A status is due all the time, so it makes way for the lies that nobody asks for.
Message Liar::lie(Rng& rng, Status m) const {
  switch (rng.below(6)) {
    case 0: return Stable{false_checkpoint(rng, m.stable)};
    case 1: return false_state(rng, m.executed + window_);
    case 2: return empty_change(settings().self, m.view + rng.between(1, 3));
    case 3: return Executed{m.executed.next(), {digest_of(invented_value())}};
    case 4: return invention();
    default: m.executed = m.executed + rng.below(1000);
  }
  return m;
}

Message Liar::lie(Rng& rng, Executed m) const {
  if (rng.chance(0.5)) {
    std::ranges::reverse(m.values);
  } else {
    std::ranges::fill(m.values, digest_of(invented_value()));
  }
  return m;
}

std::unique_ptr<byzantine_log::Protocol> make_liar(const byzantine_log::Settings& settings,
                                                   Recovered recovered) {
  return std::make_unique<Liar>(settings, std::move(recovered));
}

}  // namespace quorate::pbft
