#include <algorithm>
#include <charconv>
#include <cmath>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "lab/papers/paper.h"

namespace quorate::lab {
namespace {

std::string_view without_blanks(std::string_view text) {
  constexpr std::string_view blanks = " \t\r";
  text.remove_prefix(std::min(text.find_first_not_of(blanks), text.size()));
  return text.substr(0, text.find_last_not_of(blanks) + 1);
}

double number_of(const Parameter& parameter, std::string_view text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || !(value >= parameter.least) ||
      value > parameter.most)
    throw BadSetting{fmt::format("{} is a number from {:g} to {:g}, and not '{}'", parameter.name,
                                 parameter.least, parameter.most, text)};
  if (!parameter.fractions && value != std::floor(value))
    throw BadSetting{fmt::format("{} is a whole number, and not '{}'", parameter.name, text)};
  return value;
}

}  // namespace

Values::Values(const Paper& paper, bool quick, const std::vector<std::string>& given) {
  std::string known;
  for (const Parameter& each : paper.parameters) {
    set(each, quick && !each.quick.empty() ? each.quick : each.usual);
    known += fmt::format("\n  {}: {}", each.name, each.meaning);
  }
  for (const std::string_view each : given) {
    const std::size_t equals = std::min(each.find('='), each.size());
    const std::string_view name = without_blanks(each.substr(0, equals));
    const auto parameter = std::ranges::find(paper.parameters, name, &Parameter::name);
    if (parameter == paper.parameters.end())
      throw BadSetting{fmt::format("{} has no parameter '{}'; there are:{}", paper.name, name, known)};
    set(*parameter, without_blanks(each.substr(std::min(equals + 1, each.size()))));
  }
}

void Values::set(const Parameter& parameter, std::string_view text) {
  Value& value = values_[parameter.name] = {std::string(text), {}};
  if (!parameter.words.empty()) {
    if (std::ranges::find(parameter.words, text) != parameter.words.end()) return;
    throw BadSetting{
        fmt::format("{} is {}, and not '{}'", parameter.name, fmt::join(parameter.words, " or "), text)};
  }
  for (std::size_t comma = 0; comma != std::string_view::npos; text.remove_prefix(comma + 1)) {
    comma = parameter.list ? text.find(',') : std::string_view::npos;
    value.numbers.push_back(number_of(parameter, without_blanks(text.substr(0, comma))));
  }
}

std::vector<std::uint32_t> Values::counts(std::string_view name) const {
  std::vector<std::uint32_t> out;
  for (const double each : all(name)) out.push_back(static_cast<std::uint32_t>(each));
  return out;
}

std::span<const Paper> papers() {
  static const std::vector<Paper> all{
      elections(),       split_votes(),    leader_crash(),    flexible_quorums(),
      ensemble_size(),   rumours(),        rumours_by_coin(), push(),
      first_detection(), false_alarms(),   phi_accrual(),     double_spend(),
      selfish_mining(),  stake_finality(), irreversibility(), commit_costs(),
      byzantine_costs(), linear_costs(),   coins(),           signed_broadcast(),
      no_decision()};
  return all;
}

}  // namespace quorate::lab
