// A union of key ranges, kept as disjoint intervals begin -> end, no end meaning unbounded.
#pragma once

#include <iterator>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "etcd/model/key_range.h"

namespace quorate::models::etcd {

class Cover {
 public:
  using End = std::optional<std::string>;

  void add(std::string begin, End end) {
    if (end && *end <= begin) return;
    auto it = parts_.upper_bound(begin);
    if (it != parts_.begin()) {
      auto before = std::prev(it);
      if (!before->second || *before->second >= begin) {
        begin = before->first;
        it = before;
      }
    }
    while (it != parts_.end() && (!end || it->first <= *end)) {
      if (!it->second || (end && *it->second > *end)) end = it->second;
      it = parts_.erase(it);
    }
    parts_.emplace(std::move(begin), std::move(end));
  }
  void add(const KeyRange& range) {
    switch (range.kind) {
      case KeyRange::Kind::point: return add(range.begin, range.begin + '\0');
      case KeyRange::Kind::bounded: return add(range.begin, range.end);
      case KeyRange::Kind::unbounded: return add(range.begin, std::nullopt);
    }
  }
  void add(const Cover& other) {
    for (const auto& [begin, end] : other.parts_) add(begin, end);
  }

  // Where the interval ends that has the key; null if none has.
  [[nodiscard]] const End* end_behind(std::string_view key) const {
    auto it = parts_.upper_bound(key);
    if (it == parts_.begin()) return nullptr;
    --it;
    return !it->second || key < *it->second ? &it->second : nullptr;
  }
  // Where the next interval begins; nothing if none does.
  [[nodiscard]] End begin_behind(std::string_view key) const {
    const auto it = parts_.upper_bound(key);
    return it == parts_.end() ? End() : End(it->first);
  }
  [[nodiscard]] bool contains(std::string_view key) const { return end_behind(key) != nullptr; }
  // Every key there is or could be from `key` to `range_end`, as requests name them. Intervals that touch are
  // one, so one has all of it or there is a gap.
  [[nodiscard]] bool contains(std::string_view key, std::string_view range_end) const {
    const End* end = end_behind(key);
    if (end == nullptr || !*end || range_end.empty()) return end != nullptr;
    return range_end != std::string_view("\0", 1) && range_end <= **end;
  }

 private:
  std::map<std::string, End, std::less<>> parts_;
};

}  // namespace quorate::models::etcd
