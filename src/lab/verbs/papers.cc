// `quorate lab papers`.
#include <algorithm>
#include <charconv>
#include <cmath>
#include <memory>

#include <fmt/format.h>

#include "core/codec.h"
#include "lab/papers/paper.h"
#include "lab/text.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

struct Arguments {
  std::vector<std::string> names;
  std::vector<std::string> given;  // name=value
  bool quick = false;
  bool list = false;
  bool json = false;
};

std::string known_papers() {
  std::string out;
  for (const Paper& each : papers()) out += (out.empty() ? "" : ", ") + std::string(each.name);
  return out;
}

std::vector<const Paper*> chosen(const Arguments& arguments) {
  std::vector<const Paper*> out;
  for (const std::string& name : arguments.names) {
    const auto at = std::ranges::find(papers(), name, &Paper::name);
    if (at == papers().end())
      throw Refusal{"no experiment is called " + name + "; there are: " + known_papers()};
    out.push_back(&*at);
  }
  if (!out.empty()) return out;
  for (const Paper& each : papers()) out.push_back(&each);
  return out;
}

double number_of(const Parameter& parameter, const std::string& text) {
  double value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || !(value >= parameter.least) ||
      value > parameter.most)
    throw Refusal{fmt::format("{} is a number from {:g} to {:g}, and not '{}'", parameter.name,
                              parameter.least, parameter.most, text)};
  return value;
}

Values values_of(const Paper& paper, const Arguments& arguments) {
  Values values;
  std::string known;
  for (const Parameter& each : paper.parameters) {
    values.set(each.name, arguments.quick ? each.quick : each.usual);
    known += fmt::format("\n  {}: {}", each.name, each.meaning);
  }
  for (const std::string& given : arguments.given) {
    const std::size_t equals = std::min(given.find('='), given.size());
    const std::string name = given.substr(0, equals);
    const auto parameter = std::ranges::find(paper.parameters, name, &Parameter::name);
    if (parameter == paper.parameters.end())
      throw Refusal{fmt::format("{} has no parameter '{}'; there are:{}", paper.name, name, known)};
    values.set(name, number_of(*parameter, given.substr(std::min(equals + 1, given.size()))));
  }
  return values;
}

// So many significant digits, but no exponent for a large number.
std::string digits(double value, int count) {
  return value >= std::pow(10, count) - 1 ? fmt::format("{:.0f}", value)
                                          : fmt::format("{:.{}g}", value, count);
}

std::string verdict(const Figure& figure) {
  if (figure.met()) return "";
  return wrapped("    MISSED: ", figure.why.empty() ? "outside the tolerance" : figure.why);
}

std::string parameters(const Paper& paper, const Values& values) {
  std::string out;
  for (const Parameter& each : paper.parameters)
    out += fmt::format("{}{}={}", out.empty() ? "" : " ", each.name, values[each.name]);
  return out;
}

void print_text(const Paper& paper, const Values& values, const std::vector<Figure>& figures) {
  fmt::print("{}: {}\n{}{}{}{}\n", paper.name, paper.title, wrapped("  source     ", paper.source),
             wrapped("  set-up     ", paper.set_up), wrapped("  tolerance  ", paper.tolerance),
             wrapped("  --set      ", parameters(paper, values)));
  std::size_t width = 0;
  for (const Figure& each : figures) width = std::max(width, each.what.size());
  fmt::print("  {:{}}  {:>10}  {:>10}  {:>10}\n", "", width, "theirs", "ours", "tolerance");
  for (const Figure& each : figures) {
    fmt::print("  {:{}}  {:>10}  {:>10}  {:>10}\n{}", each.what, width, digits(each.theirs, 4),
               digits(each.ours, 4), digits(each.tolerance, 2), verdict(each));
  }
  fmt::print("\n");
}

std::string json_of(const Paper& paper, const std::vector<Figure>& figures) {
  const auto quote = [](std::string_view text) { return codec::detail::quote(text); };
  std::string rows;
  for (const Figure& each : figures) {
    rows += fmt::format(R"({}{{"what":{},"theirs":{:g},"ours":{:g},"tolerance":{:g},"met":{},"why":{}}})",
                        rows.empty() ? "" : ",", quote(each.what), each.theirs, each.ours, each.tolerance,
                        each.met(), quote(each.why));
  }
  return fmt::format(R"({{"name":{},"source":{},"set_up":{},"tolerance":{},"figures":[{}]}})",
                     quote(paper.name), quote(paper.source), quote(paper.set_up), quote(paper.tolerance),
                     rows);
}

int list() {
  for (const Paper& each : papers()) {
    fmt::print("{}: {}\n{}", each.name, each.title, wrapped("  ", each.source));
    for (const Parameter& parameter : each.parameters)
      fmt::print("  --set {:18} {}\n", fmt::format("{}={}", parameter.name, parameter.usual),
                 parameter.meaning);
  }
  return 0;
}

int run(const Arguments& arguments) {
  if (arguments.list) return list();
  const std::vector<const Paper*> all = chosen(arguments);
  if (!arguments.given.empty() && arguments.names.size() != 1)
    throw Refusal{"--set needs exactly one experiment, as in: papers elections --set timeout=100"};
  bool missed = false;
  std::string json;
  for (const Paper* paper : all) {
    const Values values = values_of(*paper, arguments);
    const std::vector<Figure> figures = paper->run(values);
    for (const Figure& each : figures) missed = missed || (!each.met() && each.why.empty());
    if (arguments.json) {
      json += (json.empty() ? "" : ",\n ") + json_of(*paper, figures);
    } else {
      print_text(*paper, values, figures);
      std::fflush(stdout);
    }
  }
  if (arguments.json) fmt::print("[{}]\n", json);
  return missed ? 1 : 0;
}

}  // namespace

Action define_papers(CLI::App& app) {
  const auto arguments = std::make_shared<Arguments>();
  app.add_option("NAME", arguments->names, "the experiments to run; default: all");
  app.add_flag("--list", arguments->list, "list the experiments and their parameters");
  app.add_flag("--quick", arguments->quick, "run fewer trials, so that all experiments take seconds");
  app.add_option("--set", arguments->given,
                 "change a parameter, as in trials=100; the published figures stay")
      ->allow_extra_args(false);
  app.add_flag("--json", arguments->json, "print a JSON array");
  return [arguments] { return run(*arguments); };
}

}  // namespace quorate::lab
