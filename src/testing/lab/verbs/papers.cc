// `quorate lab papers`.
#include <algorithm>
#include <cmath>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>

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
    out += fmt::format("{}{}={}", out.empty() ? "" : " ", each.name, values.text(each.name));
  return out;
}

std::string tail_of(const Sample& trials) {
  if (trials.size() < 2) return "";
  return fmt::format(" {:>8} {:>8} {:>8}", digits(trials.quantile(.5), 3), digits(trials.quantile(.99), 3),
                     digits(trials.greatest(), 3));
}

void print_text(const Paper& paper, const Values& values, const std::vector<Figure>& figures) {
  fmt::print("{}: {}\n{}{}{}{}\n", paper.name, paper.title, wrapped("  source     ", paper.source),
             wrapped("  set-up     ", paper.set_up), wrapped("  tolerance  ", paper.tolerance),
             wrapped("  --set      ", parameters(paper, values)));
  std::size_t width = 0;
  for (const Figure& each : figures) width = std::max(width, each.what.size());
  const bool tails = std::ranges::any_of(figures, [](const Figure& each) { return each.trials.size() > 1; });
  fmt::print("  {:{}}  {:>10}  {:>10}  {:>10}{}\n", "", width, "theirs", "ours", "tolerance",
             tails ? "   median     99 %     most" : "");
  for (const Figure& each : figures) {
    std::string line = fmt::format("  {:{}}  {:>10}  {:>10}  {:>10}{}", each.what, width,
                                   each.theirs ? digits(*each.theirs, 4) : "", digits(each.ours, 4),
                                   each.theirs ? digits(each.tolerance, 2) : "", tail_of(each.trials));
    line.erase(line.find_last_not_of(' ') + 1);
    fmt::print("{}\n{}", line, verdict(each));
  }
  fmt::print("\n");
}

std::string json_of(const Figure& figure) {
  const auto published = [&](double value) { return figure.theirs ? fmt::format("{:g}", value) : "null"; };
  const Sample& trials = figure.trials;
  const std::string tail =
      trials.size() < 2
          ? ""
          : fmt::format(R"(,"median":{:g},"p99":{:g},"most":{:g},"standard_error":{:g})", trials.quantile(.5),
                        trials.quantile(.99), trials.greatest(), trials.error());
  return fmt::format(R"({{"what":{},"theirs":{},"ours":{:g},"tolerance":{},"met":{},"why":{}{}}})",
                     codec::detail::quote(figure.what), published(figure.theirs.value_or(0)), figure.ours,
                     published(figure.tolerance), figure.met(),
                     codec::detail::quote(figure.theirs ? figure.why : ""), tail);
}

std::string json_of(const Paper& paper, const Values& values, const std::vector<Figure>& figures) {
  const auto quote = [](std::string_view text) { return codec::detail::quote(text); };
  std::string rows;
  for (const Figure& each : figures) rows += (rows.empty() ? "" : ",") + json_of(each);
  return fmt::format(R"({{"name":{},"source":{},"set_up":{},"tolerance":{},"settings":{},"figures":[{}]}})",
                     quote(paper.name), quote(paper.source), quote(paper.set_up), quote(paper.tolerance),
                     quote(parameters(paper, values)), rows);
}

int list(const std::vector<const Paper*>& all) {
  for (const Paper* each : all) {
    fmt::print("{}: {}\n{}", each->name, each->title, wrapped("  ", each->source));
    for (const Parameter& parameter : each->parameters) {
      const std::string takes = parameter.words.empty() ? std::string(parameter.usual)
                                                        : fmt::to_string(fmt::join(parameter.words, "|"));
      fmt::print("  --set {:24} {}{}\n", fmt::format("{}={}", parameter.name, takes), parameter.meaning,
                 parameter.list ? " (a list)" : "");
    }
  }
  return 0;
}

int run(const Arguments& arguments) {
  const std::vector<const Paper*> all = chosen(arguments);
  if (arguments.list) return list(all);
  if (!arguments.given.empty() && arguments.names.size() != 1)
    throw Refusal{"--set needs exactly one experiment, as in: papers elections --set timeout=100"};
  bool missed = false;
  std::string json;
  for (const Paper* paper : all) {
    const Values values(*paper, arguments.quick, arguments.given);
    const std::vector<Figure> figures = paper->run(values);
    for (const Figure& each : figures) missed = missed || (!each.met() && each.why.empty());
    if (arguments.json) {
      json += (json.empty() ? "" : ",\n ") + json_of(*paper, values, figures);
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
                 "change a parameter, as in trials=100 or nodes=3,5; --list shows them")
      ->allow_extra_args(false);
  app.add_flag("--json", arguments->json, "print a JSON array");
  return [arguments] {
    try {
      return run(*arguments);
    } catch (const BadSetting& bad) {
      throw Refusal{bad.problem};
    }
  };
}

}  // namespace quorate::lab
