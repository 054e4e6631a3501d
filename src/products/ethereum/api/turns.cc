#include "ethereum/api/turns.h"

#include <boost/asio/post.hpp>

#include "core/time.h"

namespace quorate::api::ethereum {

void Turns::add(bool heavy, Job job) {
  (heavy ? heavy_ : light_).push_back(std::move(job));
  if (std::exchange(due_, true)) return;
  boost::asio::post(timer_.get_executor(), [this, alive = alive_] {
    if (*alive) work();
  });
}

// It goes on after a timer. What is only posted would run again before the node has had its turn.
void Turns::work() {
  constexpr std::size_t heavy_at_once = 4;
  const auto end = std::chrono::steady_clock::now() + 2ms;
  do {
    slice(light_, SIZE_MAX);
    slice(heavy_, heavy_at_once);
    due_ = !light_.empty() || !heavy_.empty();
  } while (due_ && std::chrono::steady_clock::now() < end);
  if (!due_) return;
  timer_.expires_after(std::chrono::microseconds(50));
  timer_.async_wait([this, alive = alive_](boost::system::error_code error) {
    if (!error && *alive) work();
  });
}

void Turns::slice(std::deque<Job>& queue, std::size_t under_way) {
  if (queue.empty()) return;
  Job job = std::move(queue.front());
  queue.pop_front();
  pace_.refill(500);
  if (job()) return;
  queue.insert(queue.begin() + static_cast<std::ptrdiff_t>(std::min(queue.size(), under_way - 1)),
               std::move(job));
}

}  // namespace quorate::api::ethereum
