// The history: what a server has accepted, in order. Its beginning may be cut away; `base` is the last that
// was. Payloads are shared, never copied.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <vector>

#include "core/entry.h"
#include "replog/zab/messages.h"

namespace quorate::zab {

class History {
 public:
  [[nodiscard]] Zxid base() const { return base_; }
  [[nodiscard]] Zxid last() const { return entries_.empty() ? base_ : zxid_of(entries_.back()); }
  [[nodiscard]] bool knows(Index index) const { return index >= base_.index && index <= last().index; }
  [[nodiscard]] Zxid zxid(Index index) const {  // that it knows
    return index == base_.index ? base_ : zxid_of(at(index));
  }
  [[nodiscard]] bool contains(Zxid zxid) const { return knows(zxid.index) && this->zxid(zxid.index) == zxid; }
  [[nodiscard]] const Entry& at(Index index) const { return entries_[(index - base_.index) - 1]; }

  // The greatest that is not behind this one; none if that was cut away.
  [[nodiscard]] std::optional<Zxid> last_not_after(Zxid zxid) const;

  void begin_behind(Zxid base);       // and hold nothing
  void append(Entry entry);           // must follow the last one
  void truncate_behind(Index index);  // index >= base
  void cut(Index upto);               // of what it knows
  // Where it may be cut so that of what is up to `index` so many entries stay, of so many bytes of payload.
  [[nodiscard]] Index kept_behind(Index index, std::size_t entries, std::size_t bytes) const;

  // What follows `index`, as much as fits `max_bytes`, at least one entry; up to `last` at most.
  [[nodiscard]] std::vector<Entry> behind(Index index, Index last, std::size_t max_bytes) const;

 private:
  static Zxid zxid_of(const Entry& entry) { return {entry.epoch, entry.index}; }

  Zxid base_;
  std::deque<Entry> entries_;
};

// What an entry costs in bounds on bytes: empty ones count, too.
inline std::size_t cost(const Entry& entry) { return entry.payload.size() + 32; }

}  // namespace quorate::zab
