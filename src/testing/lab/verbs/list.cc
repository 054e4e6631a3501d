// `quorate lab list`.
#include <memory>

#include <fmt/format.h>

#include "core/codec.h"
#include "lab/protocols.h"
#include "lab/text.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

std::string_view title_of(std::string_view family) {
  return family == "keyspaces" ? "replicated log" : family;
}

void print_text() {
  std::string_view family;
  for (const Entry& each : protocols()) {
    if (each.family != family) fmt::print("{}{}\n", family.empty() ? "" : "\n", title_of(each.family));
    family = each.family;
    fmt::print("  {}: {}{}\n", each.name, each.title, in_server(each) ? " (in the server)" : "");
    fmt::print("{}", wrapped("    use it when  ", each.use_when));
    fmt::print("    survives     f {}, out of {}\n", each.faults, nodes_formula(each));
    fmt::print("{}", wrapped("    paper        ", each.paper));
  }
}

void print_json() {
  const auto field = [](const char* name, std::string_view value) {
    return fmt::format("\"{}\":{}", name, codec::detail::quote(value));
  };
  std::string out;
  for (const Entry& each : protocols()) {
    out += fmt::format("{}{{{},{},{},{},{},{},{}}}", out.empty() ? "" : ",\n ", field("name", each.name),
                       field("title", each.title), field("family", each.family), field("faults", each.faults),
                       field("nodes_for_f", nodes_formula(each)), field("use_when", each.use_when),
                       field("paper", each.paper));
  }
  fmt::print("[{}]\n", out);
}

}  // namespace

Action define_list(CLI::App& app) {
  const auto json = std::make_shared<bool>(false);
  app.add_flag("--json", *json, "print a JSON array");
  return [json] {
    *json ? print_json() : print_text();
    return 0;
  };
}

}  // namespace quorate::lab
