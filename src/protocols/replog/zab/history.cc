#include "replog/zab/history.h"

#include <algorithm>
#include <utility>

namespace quorate::zab {

std::optional<Zxid> History::last_not_after(Zxid zxid) const {
  if (zxid < base_) return std::nullopt;
  const auto next = std::ranges::upper_bound(entries_, zxid, {}, zxid_of);
  return next == entries_.begin() ? base_ : zxid_of(*std::prev(next));
}

void History::begin_behind(Zxid base) {
  base_ = base;
  entries_.clear();
}

void History::append(Entry entry) { entries_.push_back(std::move(entry)); }

void History::truncate_behind(Index index) { entries_.resize(index - base_.index); }

void History::cut(Index upto) {
  if (upto <= base_.index) return;
  const auto count = static_cast<std::ptrdiff_t>(upto - base_.index);
  base_ = zxid(upto);
  entries_.erase(entries_.begin(), entries_.begin() + count);
}

Index History::kept_behind(Index index, std::size_t entries, std::size_t bytes) const {
  Index first = index;
  std::size_t size = 0;
  while (first > base_.index && index - first < entries) {
    size += at(first).payload.size();
    if (size > bytes) break;
    first = first.prev();
  }
  return first;
}

std::vector<Entry> History::behind(Index index, Index last, std::size_t max_bytes) const {
  std::vector<Entry> found;
  std::size_t bytes = 0;
  for (Index next = index.next(); next <= last; ++next) {
    const Entry& entry = at(next);
    bytes += cost(entry);
    if (!found.empty() && bytes > max_bytes) break;
    found.push_back(entry);
  }
  return found;
}

}  // namespace quorate::zab
