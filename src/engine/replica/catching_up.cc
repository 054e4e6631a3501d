#include "replica/catching_up.h"

#include <algorithm>

namespace quorate::replica {

namespace rl = replicated_log;

namespace {

// What begins a leadership is small.
constexpr std::size_t most_early = 256;
constexpr std::size_t most_early_bytes = 16U << 10U;  // of each

}  // namespace

void CatchingUp::keep(const Env& env, Early early) {
  const NodeId from = early.from;
  if (early_.size() < most_early && early.frame.message.size() < most_early_bytes) {
    early.frame.message = Bytes::copy(early.frame.message.view());  // it may be part of a far larger buffer
    early_.push_back(std::move(early));
  }
  heard_of_later(env, from);
}

Index CatchingUp::sure_of() const {
  return rest_.empty() ? std::min(common_.committed, common_.lineage.last_entry()) : rest_.back().index;
}

void CatchingUp::heard_of_later(const Env& env, NodeId from) {
  if (common_.wary) return;
  if (common_.generation_is_over() || env.now < asked_at_ + common_.config.retry_interval / 4) return;
  asked_at_ = env.now;
  // Who joined, and has not come to an entry that says who takes part, can not begin a generation with that.
  // After a repair, the members may be later ones than those of the next entries.
  const bool knows_members = !common_.rejoining && !common_.state.applied().membership.members.empty();
  common_.send(from, AskRest{common_.lineage.now().number, knows_members ? sure_of().next() : Index()});
}

void CatchingUp::on_frame(const Env& env, NodeId from, const GenerationBegun& frame) {
  if (frame.generation > common_.lineage.now().number) heard_of_later(env, from);
}

void CatchingUp::on_frame(const Env& env, NodeId from, const AskRest& frame) {
  const State& state = common_.state;
  if (frame.generation >= common_.lineage.now().number) return;
  if (common_.wary && common_.membership.find(from) == nullptr) return;
  const Index end = state.generation().end_of(frame.generation);
  if (!end.none() && frame.from > end) return;  // it has everything, and will apply it
  auto entries = frame.from.none() ? std::vector<Entry>()
                                   : state.recent(frame.from, end, common_.config.recent_bytes / 4);
  if (!entries.empty()) {
    const bool last = entries.back().index == end;
    return common_.send(from, Rest{frame.generation, std::move(entries), last});
  }
  if (common_.membership.find(from) != nullptr) snapshots_.send(env, {from, common_.epoch});
}

std::optional<rl::Committed> CatchingUp::on_frame(const Env& env, NodeId from, Rest&& frame) {
  const bool wanted = frame.generation == common_.lineage.now().number && !common_.generation_is_over();
  if (!wanted || frame.entries.empty()) return std::nullopt;
  // The log is already cut for a received state. That state comes first.
  if (common_.lineage.cut() > common_.state.applied().index) return std::nullopt;
  const Index upto = frame.entries.back().index;
  for (Entry& entry : frame.entries) {
    if (entry.index == sure_of().next()) rest_.push_back(std::move(entry));
  }
  if (rest_.empty() || rest_.back().index != upto) return std::nullopt;
  if (frame.last) return rl::Committed{rest_};
  asked_at_ = env.now - common_.config.retry_interval;
  heard_of_later(env, from);
  return std::nullopt;
}

}  // namespace quorate::replica
