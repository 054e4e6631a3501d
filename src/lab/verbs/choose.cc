// `quorate lab choose`.
#include <array>
#include <iostream>
#include <memory>

#include <fmt/format.h>

#include "lab/compare/choice.h"
#include "lab/compare/table.h"
#include "lab/text.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

struct Asked {
  std::string consistency = "order";
  std::string faults = "crash";
  double latency_ms = 1;
  std::uint32_t nodes = 3;
};

constexpr std::array<const char*, 4> wants{"order", "value", "commit", "news"};

// An answer, or `usual` where nothing is said.
std::string ask(const std::string& question, const std::string& usual) {
  fmt::print("{} [{}] ", question, usual);
  std::fflush(stdout);
  std::string line;
  if (!std::getline(std::cin, line))
    throw Refusal{"the input ended before the last answer; flags can give the answers instead"};
  const std::size_t begin = line.find_first_not_of(" \t\r");
  if (begin == std::string::npos) return usual;
  return line.substr(begin, line.find_last_not_of(" \t\r") - begin + 1);
}

// Until the answer is one that the option takes, too.
void ask(CLI::App& app, const char* option, const std::string& question, const std::string& usual) {
  for (;;) {
    const std::string answer = ask(question, usual);
    CLI::Option* const into = app.get_option(option);
    try {
      into->clear();
      into->add_result(answer);
      into->run_callback();
      return;
    } catch (const CLI::ParseError& error) {
      fmt::print("{}\n", error.what());
    }
  }
}

void ask_all(CLI::App& app) {
  ask(app, "--consistency",
      "What consistency do you need?\n"
      "  order   all nodes execute the same commands in the same order (a database)\n"
      "  value   the nodes agree on one value, once\n"
      "  commit  a transaction takes effect at all of its nodes or at none\n"
      "  news    copies may differ for a while, and converge\n",
      "order");
  ask(app, "--faults", "May nodes lie, or do they only crash? lie or crash", "crash");
  ask(app, "--latency", "How many ms does a message take? (room 0.1, country 5, world 100)", "1");
  ask(app, "--nodes", "How many nodes take part?", "3");
  fmt::print("\n");
}

std::string title_of(const Entry& protocol) { return fmt::format("{} ({})", protocol.title, protocol.name); }

void print_costs(const Choice& choice, Want want) {
  if (want == Want::news) {
    for (const Candidate& each : choice.candidates)
      fmt::print("  {:17} all nodes know after {:.0f} ms; {:.1f} messages per node\n", each.row.protocol.name,
                 each.spread.all_know_ms, each.spread.messages);
    return;
  }
  std::vector<Row> rows;
  for (const Candidate& each : choice.candidates) rows.push_back(each.row);
  fmt::print("{}", text_of(rows));
}

int answer(const Asked& arguments) {
  Need need;
  need.want = static_cast<Want>(std::ranges::find(wants, arguments.consistency) - wants.begin());
  need.liars = arguments.faults == "lie";
  need.latency = Duration(static_cast<std::int64_t>(arguments.latency_ms * 1e6));
  need.nodes = arguments.nodes;
  const Choice choice = choose(need);
  if (choice.candidates.empty()) {
    fmt::print("No protocol meets these needs.\n");
  } else {
    const Entry& best = choice.candidates.front().row.protocol;
    fmt::print("{}\n\n{}", title_of(best), wrapped("", fmt::format("Use it when {}.", best.use_when)));
    if (choice.voters < need.nodes)
      fmt::print("Let {} of the {} nodes vote: {} voters survive f faults, and more are slower.\n",
                 choice.voters, need.nodes, nodes_formula(best));
    fmt::print("{}\nRanked by {}:\n\n",
               in_server(best)
                   ? "The server has it: quorate serve, with protocol = \"" + std::string(best.name) + "\".\n"
                   : "It is in the library and in the simulator; the server does not run it.\n",
               need.want == Want::news ? "the time until all nodes know"
                                       : "surviving a crash, then by latency, time to recover and messages");
    print_costs(choice, need.want);
  }
  if (!choice.out.empty()) fmt::print("\nRuled out:\n");
  for (const std::string& each : choice.out) fmt::print("  {}\n", each);
  return choice.candidates.empty() ? 1 : 0;
}

}  // namespace

Action define_choose(CLI::App& app) {
  const auto arguments = std::make_shared<Asked>();
  app.add_option("--consistency", arguments->consistency,
                 "order: one log; value: one decision; commit: atomic transactions; "
                 "news: eventual consistency")
      ->check(CLI::IsMember(std::vector<std::string>(wants.begin(), wants.end())));
  app.add_option("--faults", arguments->faults, "what a faulty node may do")
      ->check(CLI::IsMember(std::vector<std::string>{"crash", "lie"}));
  app.add_option("--latency", arguments->latency_ms, "the time a message takes, ms")
      ->check(CLI::Range(0.01, 1000.0));
  app.add_option("--nodes", arguments->nodes, "the number of nodes")->check(CLI::Range(2, 1000));
  return [arguments, &app] {
    bool told = false;
    for (const CLI::Option* each : app.get_options()) told = told || each->count() != 0;
    if (!told) ask_all(app);
    return answer(*arguments);
  };
}

}  // namespace quorate::lab
