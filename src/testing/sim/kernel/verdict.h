// The first thing that a run finds broken. Everything behind it is consequence.
#pragma once

#include <optional>
#include <string>
#include <utility>

namespace quorate::sim {

class Verdict {
 public:
  struct Failure {
    std::string property;
    std::string what;
  };
  void fail(std::string property, std::string what) {
    if (failure_) return;
    if (above_ != nullptr) above_->fail(property, subject_ + what);
    failure_ = {std::move(property), std::move(what)};
  }
  // That one fails with this one, and says `subject` first.
  void report_to(Verdict& above, std::string subject) {
    above_ = &above;
    subject_ = std::move(subject);
  }
  [[nodiscard]] const std::optional<Failure>& failure() const { return failure_; }

 private:
  std::optional<Failure> failure_;
  Verdict* above_ = nullptr;
  std::string subject_;
};

}  // namespace quorate::sim
