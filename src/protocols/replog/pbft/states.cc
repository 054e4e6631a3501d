// States that travel (replog/byzantine/states.cc), and the log in front of them.
#include "replog/pbft/pbft.h"

namespace quorate::pbft {

void Pbft::forget_log(Index index) {
  const auto size_of = [this](const Digest& digest) {
    const auto known = values_.find(digest);
    return known == values_.end() ? 0 : known->second.value.size();
  };
  std::size_t bytes = 0;
  for (const Digest& digest : log_) bytes += size_of(digest);
  while (base_ < index && (log_.size() > settings_.keep_entries || bytes > settings_.keep_bytes)) {
    bytes -= size_of(log_.front());
    log_.pop_front();
    ++base_;
  }
  std::erase_if(values_, [this](const auto& known) { return known.second.slot <= base_; });
}

void Pbft::go_on_from(const Foundation& at) {
  base_ = at.index;
  log_.clear();
  history_ = at.history;
  marks_.clear();
  decided_.erase(decided_.begin(), decided_.upper_bound(at.index));
  vouched_.erase(vouched_.begin(), vouched_.upper_bound(at.index));
  mark();
  execute();
  tell_all(status(true));
}

}  // namespace quorate::pbft
