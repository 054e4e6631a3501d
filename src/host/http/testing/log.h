// What is logged while one of these lives.
#pragma once

#include <memory>
#include <sstream>
#include <string>

#include <spdlog/sinks/ostream_sink.h>
#include <spdlog/spdlog.h>

namespace quorate::http::testing {

class Log {
 public:
  Log() { sinks().push_back(std::make_shared<spdlog::sinks::ostream_sink_mt>(lines_)); }
  ~Log() { sinks().pop_back(); }
  Log(const Log&) = delete;
  Log& operator=(const Log&) = delete;

  [[nodiscard]] std::string text() const { return lines_.str(); }

 private:
  static std::vector<spdlog::sink_ptr>& sinks() { return spdlog::default_logger()->sinks(); }
  mutable std::ostringstream lines_;
};

}  // namespace quorate::http::testing
