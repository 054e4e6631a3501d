#include "command/progress.h"

#include <algorithm>
#include <cstdio>
#include <utility>

#include <fmt/format.h>
#include <unistd.h>

#include "command/text/text.h"

namespace quorate::cli {

ProgressLine::ProgressLine()
    : terminal_(isatty(STDERR_FILENO) == 1),
      next_(std::chrono::steady_clock::now() + std::chrono::seconds(2)) {}

ProgressLine::~ProgressLine() { clear(); }

void ProgressLine::show(const std::string& task, std::uint64_t bytes, std::uint64_t total) {
  const auto now = std::chrono::steady_clock::now();
  if (now < next_) return;
  next_ = now + std::chrono::milliseconds(terminal_ ? 200 : 5000);
  bytes = total != 0 ? std::min(bytes, total) : bytes;
  std::string line = task;
  if (bytes != 0) line += ": " + human_bytes(bytes);
  if (bytes != 0 && total != 0) line += fmt::format(" of {} ({}%)", human_bytes(total), bytes * 100 / total);
  std::fprintf(stderr, terminal_ ? "\r\033[K%s" : "%s\n", line.c_str());
  shown_ = terminal_;
}

void ProgressLine::clear() {
  if (std::exchange(shown_, false)) std::fputs("\r\033[K", stderr);
}

}  // namespace quorate::cli
