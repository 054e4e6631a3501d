// `quorate lab compare`.
#include <algorithm>
#include <memory>

#include <fmt/format.h>

#include "lab/compare/table.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

struct Compared {
  std::vector<std::string> names;
  Terms terms;
  double latency_ms = 10;
  double sync_ms = 1;
  std::string regions;
  bool json = false;
};

// Those that were named; else all that these terms are enough for.
std::vector<Entry> chosen(const Compared& arguments) {
  const auto fits = [&](const Entry& each) {
    return nodes_under(arguments.terms, each) >= each.nodes_for(arguments.terms.faults);
  };
  const std::vector<Entry> all = protocols();
  std::vector<Entry> out;
  for (const std::string& name : arguments.names) {
    const auto at = std::ranges::find(all, name, &Entry::name);
    if (at == all.end()) throw Refusal{"no protocol is called " + name + "; quorate lab list shows them all"};
    if (!fits(*at))
      throw Refusal{fmt::format("{} needs {} nodes for --faults {}", name,
                                at->nodes_for(arguments.terms.faults), arguments.terms.faults)};
    out.push_back(*at);
  }
  if (!out.empty()) return out;
  std::ranges::copy_if(all, std::back_inserter(out), fits);
  return out;
}

int run(Compared arguments) {
  arguments.terms.latency = from_ms(arguments.latency_ms);
  arguments.terms.sync = from_ms(arguments.sync_ms);
  if (!arguments.regions.empty()) {
    auto regions = parse_regions(arguments.regions);
    if (!regions) throw Refusal{"--regions: " + regions.error()};
    if (regions->size() < 2 || regions->size() > 31) throw Refusal{"--regions: name 2 to 31 of them"};
    if (arguments.terms.nodes == 0) arguments.terms.nodes = static_cast<std::uint32_t>(regions->size());
    arguments.terms.stand_in(*std::move(regions));
  }
  std::vector<Row> rows;
  for (const Entry& each : chosen(arguments)) rows.push_back(measure(each, arguments.terms, true));
  if (rows.empty()) throw Refusal{"no protocol survives that many faults with so few nodes"};
  if (arguments.json) {
    fmt::print("{}", json_of(rows));
    return 0;
  }
  const std::string takes = arguments.regions.empty() ? fmt::format("{:g} ms", arguments.latency_ms)
                                                      : "as long as between its regions,";
  fmt::print("A message takes {} and a disk write {:g} ms. Seeds: {}.\n\n{}", takes, arguments.sync_ms,
             arguments.terms.seeds, text_of(rows));
  return 0;
}

}  // namespace

Action define_compare(CLI::App& app) {
  const auto arguments = std::make_shared<Compared>();
  app.add_option("PROTOCOL", arguments->names, "the protocols to compare; default: all");
  app.add_option("--faults", arguments->terms.faults,
                 "faulty nodes to survive; sets the size of each cluster")
      ->check(CLI::Range(1, 5))
      ->capture_default_str();
  app.add_option("--nodes", arguments->terms.nodes,
                 "use this size for every cluster; gossip has 50 otherwise")
      ->check(CLI::Range(2, 31));
  app.add_option("--latency", arguments->latency_ms, "the time a message takes, ms")
      ->check(CLI::Range(0.01, 1000.0))
      ->capture_default_str();
  app.add_option("--regions", arguments->regions,
                 "one for each node, such as virginia,ohio,oregon,ireland,tokyo")
      ->type_name("LIST")
      ->excludes("--latency");
  app.add_option("--sync", arguments->sync_ms, "the time a forced disk write takes, ms")
      ->check(CLI::Range(0.0, 1000.0))
      ->capture_default_str();
  app.add_option("--seeds", arguments->terms.seeds, "runs for each figure that depends on chance")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  app.add_flag("--json", arguments->json, "print a JSON array");
  return [arguments] { return run(*arguments); };
}

}  // namespace quorate::lab
