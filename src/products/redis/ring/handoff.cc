#include "redis/ring/handoff.h"

#include <algorithm>
#include <utility>

namespace quorate::eventual {
namespace {

constexpr std::size_t deliveries_at_once = 16;
constexpr std::size_t hints_at_once = 128;  // of each
constexpr std::size_t hint_bytes_at_once = 128U << 10U;

}  // namespace

bool Handoff::has_hints(std::size_t range) const {
  return site_->store.sum(range_level, static_cast<std::uint32_t>(range)) != 0 && !site_->holds(range);
}

std::size_t Handoff::ranges_with_hints() const {
  std::size_t count = 0;
  for (std::size_t range = 0; range < range_count; ++range) count += has_hints(range) ? 1U : 0U;
  return count;
}

bool Handoff::has_delivered_all() {
  bool all = true;
  for (std::size_t range = 0; range < range_count; ++range) {
    if (!has_hints(range)) ranges_[range].term = site_->term;
    all = all && ranges_[range].term == site_->term;
  }
  return all;
}

void Handoff::tend() {
  std::erase_if(deliveries_, [now = site_->now()](const auto& each) { return now >= each.second.deadline; });
  left_ = range_count;
  begin_more();
}

// While a holder is away the hints stay. The others get them when they come back, and else seldom.
void Handoff::begin_more() {
  for (; left_ != 0 && deliveries_.size() < deliveries_at_once; --left_) {
    const std::size_t range = next_range_++ % range_count;
    if (!has_hints(range) ||
        std::ranges::any_of(deliveries_, [range](const auto& each) { return each.second.range == range; }))
      continue;
    Nodes to = site_->ring[range].holders;
    const bool all = std::erase_if(to, [this](NodeId holder) { return !peers_->reachable(holder); }) == 0;
    const Delivered& last = ranges_[range];
    if (to.empty() || (!all && to == last.to && site_->now() < last.again_at)) continue;
    go_on({range, site_->term, std::move(to), site_->now(), key_at(std::uint64_t{range} << 40U)});
  }
}

void Handoff::go_on(Delivery delivery) {
  const std::uint64_t id = site_->next_id();
  const Instant now = site_->now();
  delivery.hints.clear();
  std::size_t bytes = 0;
  const auto at = site_->store.cursor();
  for (at->seek(delivery.from); at->valid() && range_of(at->key()) == delivery.range; at->next()) {
    const Tag tag{id, static_cast<std::uint32_t>(delivery.hints.size())};
    const Hint& hint =
        delivery.hints.emplace_back(Hint{std::string(at->key()), site_->store.get(at->key()), delivery.to});
    for (const NodeId holder : delivery.to) site_->send_row(holder, tag, hint.key, hint.row);
    bytes += hint.row.size();
    if (delivery.hints.size() == hints_at_once || bytes >= hint_bytes_at_once) break;
  }
  if (delivery.hints.empty()) {
    Delivered& last = ranges_[delivery.range];
    if (delivery.to == site_->ring[delivery.range].holders) last.term = std::max(last.term, delivery.term);
    last.to = std::move(delivery.to);
    last.again_at = now + 4 * site_->settings.patience + 100 * (now - delivery.begun);
    return;
  }
  delivery.from = delivery.hints.back().key + '\0';
  delivery.open = delivery.hints.size();
  delivery.deadline = now + 3 * site_->settings.patience;
  deliveries_.emplace(id, std::move(delivery));
}

void Handoff::on(NodeId from, const Stored& stored) {
  const auto found = deliveries_.find(stored.tag.id);
  if (found == deliveries_.end() || stored.tag.item >= found->second.hints.size()) return;
  Delivery& delivery = found->second;
  Hint& hint = delivery.hints[stored.tag.item];
  if (std::erase(hint.silent, from) == 0 || !hint.silent.empty()) return;
  if (delivery.to == site_->ring[delivery.range].holders) coordinator_->release(hint.key, hint.row);
  if (--delivery.open != 0) return;
  go_on(std::move(deliveries_.extract(found).mapped()));
  begin_more();
}

}  // namespace quorate::eventual
