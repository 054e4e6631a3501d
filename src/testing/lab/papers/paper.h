// A published result that is measured again: its set-up as published, theirs beside ours. To add one: a file
// beside this, a line below, and a line in papers.cc.
//
// The tolerance is fixed, with its reason, before the first run. A figure beyond it is told as missed; a
// known cause is told with it, and changes neither. A published figure stands only beside the settings that
// it was published for.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lab/sample.h"

namespace quorate::lab {

struct Figure {
  std::string what;
  std::optional<double> theirs;  // none: we hold no published figure for these settings
  double ours = 0;
  double tolerance = 0;  // how far ours may be from theirs
  std::string why = {};  // ours is known to differ
  enum class Kind { value, at_most, at_least } kind = Kind::value;
  Sample trials = {};  // of which ours is the mean; empty for a count

  [[nodiscard]] bool met() const {
    if (!theirs) return true;
    const double above = ours - *theirs;
    return (kind == Kind::at_least || above <= tolerance) && (kind == Kind::at_most || above >= -tolerance);
  }
};

[[nodiscard]] inline std::optional<double> only_if(bool published, double figure) {
  return published ? std::optional(figure) : std::nullopt;
}

[[nodiscard]] inline Figure mean_of(std::string what, const Sample& trials, std::optional<double> theirs = {},
                                    double tolerance = 0, std::string why = {}) {
  // One trial has no standard error, and the tolerances rest on that.
  if (trials.size() < 2) theirs.reset();
  return {std::move(what), theirs, trials.mean(), tolerance, std::move(why), Figure::Kind::value, trials};
}

// Thrown for settings with which an experiment can not run.
struct BadSetting {
  std::string problem;
};

struct Parameter {
  std::string_view name;
  std::string_view meaning;
  std::string_view usual;  // as --set takes it
  double least = 0;
  double most = 0;
  bool fractions = false;
  bool list = false;                         // takes several values, with commas between them
  std::string_view quick = {};               // with --quick, where that differs
  std::vector<std::string_view> words = {};  // that it takes in place of numbers

  static Parameter whole(std::string_view name, std::string_view meaning, std::string_view usual,
                         double least = 1, double most = 1e9) {
    return {name, meaning, usual, least, most};
  }
  static Parameter real(std::string_view name, std::string_view meaning, std::string_view usual, double least,
                        double most) {
    return {name, meaning, usual, least, most, true};
  }
  // The first word is the usual one.
  static Parameter word(std::string_view name, std::string_view meaning,
                        std::vector<std::string_view> words) {
    return {.name = name, .meaning = meaning, .usual = words.front(), .words = words};
  }
  [[nodiscard]] Parameter several() && {
    list = true;
    return std::move(*this);
  }
  [[nodiscard]] Parameter quickly(std::string_view value) && {
    quick = value;
    return std::move(*this);
  }
};

struct Paper;

class Values {
 public:
  // The usual values, but for those `given` as name=value. Throws BadSetting.
  Values(const Paper& paper, bool quick, const std::vector<std::string>& given = {});

  [[nodiscard]] const std::string& text(std::string_view name) const { return values_.at(name).text; }
  [[nodiscard]] const std::vector<double>& all(std::string_view name) const {
    return values_.at(name).numbers;
  }
  [[nodiscard]] double operator[](std::string_view name) const { return all(name).front(); }
  [[nodiscard]] std::uint32_t count(std::string_view name) const {
    return static_cast<std::uint32_t>((*this)[name]);
  }
  [[nodiscard]] std::vector<std::uint32_t> counts(std::string_view name) const;

 private:
  struct Value {
    std::string text;
    std::vector<double> numbers;
  };
  void set(const Parameter& parameter, std::string_view text);

  std::map<std::string_view, Value> values_;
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
[[nodiscard]] Paper false_alarms();
[[nodiscard]] Paper stake_finality();
[[nodiscard]] Paper irreversibility();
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
