// A published result that is measured again: its set-up as published, theirs beside ours. To add one: a file
// beside this, a line below, and a line in papers.cc.
//
// The tolerance is fixed, with its reason, before the first run. A figure beyond it is told as missed; a
// known cause is told with it, and changes neither.
#pragma once

#include <cstdint>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace quorate::lab {

struct Figure {
  std::string what;
  double theirs = 0;
  double ours = 0;
  double tolerance = 0;  // how far ours may be from theirs
  std::string why = {};  // ours is known to differ
  enum class Kind { value, at_most, at_least } kind = Kind::value;

  [[nodiscard]] bool met() const {
    const double above = ours - theirs;
    return (kind == Kind::at_least || above <= tolerance) && (kind == Kind::at_most || above >= -tolerance);
  }
};

struct Parameter {
  std::string_view name;
  std::string_view meaning;
  double usual = 0;
  double quick = 0;  // with --quick
  double least = 1;
  double most = 1e9;
};

class Values {
 public:
  void set(std::string_view name, double value) { values_[std::string(name)] = value; }
  [[nodiscard]] double operator[](std::string_view name) const { return values_.at(std::string(name)); }
  [[nodiscard]] std::uint64_t count(std::string_view name) const {
    return static_cast<std::uint64_t>((*this)[name]);
  }

 private:
  std::map<std::string, double> values_;
};

struct Paper {
  std::string_view name;
  std::string_view title;
  std::string_view source;
  std::string_view set_up;
  std::string_view tolerance;  // in words, with its reason
  std::vector<Parameter> parameters;
  std::vector<Figure> (*run)(const Values& values) = nullptr;
};

[[nodiscard]] std::span<const Paper> papers();

[[nodiscard]] Paper elections();
[[nodiscard]] Paper split_votes();
[[nodiscard]] Paper rumours();
[[nodiscard]] Paper rumours_by_coin();
[[nodiscard]] Paper push();
[[nodiscard]] Paper first_detection();
[[nodiscard]] Paper double_spend();
[[nodiscard]] Paper selfish_mining();
[[nodiscard]] Paper commit_costs();
[[nodiscard]] Paper byzantine_costs();
[[nodiscard]] Paper coins();
[[nodiscard]] Paper signed_broadcast();
[[nodiscard]] Paper no_decision();
[[nodiscard]] Paper leader_crash();
[[nodiscard]] Paper phi_accrual();
[[nodiscard]] Paper flexible_quorums();
[[nodiscard]] Paper ensemble_size();
[[nodiscard]] Paper linear_costs();

}  // namespace quorate::lab
