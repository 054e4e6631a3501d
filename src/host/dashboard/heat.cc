#include "dashboard/heat.h"

#include <algorithm>

namespace quorate::dashboard {

void Heat::note(std::string_view key, double writes) {
  constexpr std::size_t most_counted = 64;
  constexpr std::size_t longest_key = 512;
  if (key.empty() || key.size() > longest_key) return;
  auto at = counts_.find(key);
  if (at == counts_.end()) {
    double least = 0;
    if (counts_.size() == most_counted) {
      const auto coldest =
          std::ranges::min_element(counts_, {}, [](const auto& each) { return each.second.all; });
      least = coldest->second.all;
      counts_.erase(coldest);
    }
    at = counts_.emplace(key, Count{least, least}).first;
  }
  at->second.all += writes;
}

void Heat::fade(Duration passed) {
  const double seconds = std::max(std::chrono::duration<double>(passed).count(), 0.001);
  hottest_.clear();
  for (auto& [key, count] : counts_) {
    hottest_.push_back({Bytes::copy(key), (count.all - count.inherited) * fading / seconds});
    count = {count.all * (1 - fading), count.inherited * (1 - fading)};
  }
  std::erase_if(counts_, [](const auto& each) { return each.second.all < 0.25; });
  keep_hottest(hottest_);
}

std::string_view range_of(std::string_view key) {
  const std::size_t last = key.find_last_of("/:");
  return last == key.npos ? std::string_view() : key.substr(0, last + 1);
}

void keep_hottest(std::vector<Hot>& all) {
  std::erase_if(all, [](const Hot& each) { return !(each.writes > 0); });  // also what is not a number
  std::ranges::sort(all, [](const Hot& a, const Hot& b) { return a.writes > b.writes; });
  all.resize(std::min(all.size(), most_hot));
}

}  // namespace quorate::dashboard
