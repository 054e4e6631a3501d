// `quorate lab choose`.
#include <array>
#include <iostream>
#include <memory>

#include <fmt/format.h>
#include <fmt/ranges.h>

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
  std::uint32_t seeds = Terms().seeds;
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

void say(const std::string& text) { fmt::print("{}", wrapped("", text)); }

void print_ranking(const Choice& choice, const Need& need) {
  const Entry& best = choice.candidates.front().row.protocol;
  fmt::print("{}\n\n", title_of(best));
  say(fmt::format("Use it when {}.", best.use_when));
  std::vector<Row> rows;
  std::vector<std::string_view> tied;
  std::vector<std::string> places;
  for (const Candidate& each : choice.candidates) {
    if (each.place == 1 && !rows.empty()) tied.push_back(each.row.protocol.name);
    places.push_back(fmt::format("{}. {}", each.place, each.row.protocol.name));
    rows.push_back(each.row);
  }
  if (!tied.empty())
    say(fmt::format(
        "It ties with {}.{}", fmt::join(tied, " and "),
        best.name == usual_cluster(need).protocol.name ? " Of these, it is the usual choice." : ""));
  fmt::print("\n");
  say(fmt::format(
      "Ranked over {} seeds by {}. Two figures tie when their ranges overlap, or come within a tenth of each "
      "other.",
      need.seeds,
      need.want == Want::news ? "the time until all nodes know, then by that time with loss, and messages"
                              : "surviving a crash, then by latency, time to recover and messages"));
  fmt::print("\n  {}\n\n{}", fmt::join(places, "   "), text_of(rows));
}

// How a keyspace meets a need whose own protocols the server does not run.
const char* in_a_keyspace(Want want) {
  if (want == Want::value) return "a transaction that writes a key only if it is absent agrees on one value";
  if (want == Want::commit) return "one transaction changes several keys, or none of them";
  return "a watch brings each change to every client";
}

void print_start(const Choice& choice, const Need& need) {
  Cluster cluster{choice.candidates.front().row.protocol, choice.voters};
  fmt::print("\n");
  if (!in_server(cluster.protocol)) {
    fmt::print(
        "The server does not run {0}. The simulator does:\n\n  quorate sim --protocol {0} --nodes {1} "
        "--faults none --replay 1\n\n",
        cluster.protocol.name, choice.voters);
    cluster = usual_cluster(need);
    say(fmt::format("On the server, {}.", in_a_keyspace(need.want)));
  }
  if (cluster.members < need.nodes) {
    std::size_t survived = 1;
    while (cluster.protocol.nodes_for(survived + 1) <= cluster.members) ++survived;
    say(fmt::format(
        "Make {} of the {} nodes members. They survive {} that {}, and each further member slows all writes. "
        "The other nodes are clients{}.",
        cluster.members, need.nodes, survived, need.liars ? "may lie" : "may crash",
        need.liars ? ", each behind its own quorate proxy" : ""));
  }
  const Descriptor* log = cluster.protocol.log;
  const bool adapts =
      log != nullptr && log->family == Family::replicated_log && log->faults == FaultModel::crash;
  if (!adapts && need.latency * 20 > 180ms)  // the server's default
    say(fmt::format("Between your machines, set election_timeout = \"{:.0f}ms\": ten round trips.",
                    to_ms(need.latency * 20)));
  fmt::print("Start it on this machine:\n\n  quorate dev --protocol {} --nodes {}\n", cluster.protocol.name,
             cluster.members);
}

int answer(const Asked& arguments) {
  Need need;
  need.want = static_cast<Want>(std::ranges::find(wants, arguments.consistency) - wants.begin());
  need.liars = arguments.faults == "lie";
  need.latency = from_ms(arguments.latency_ms);
  need.nodes = arguments.nodes;
  need.seeds = arguments.seeds;
  const Choice choice = choose(need);
  choice.candidates.empty() ? say("No protocol meets these needs.") : print_ranking(choice, need);
  if (!choice.out.empty()) fmt::print("\nRuled out:\n");
  for (const std::string& each : choice.out) fmt::print("  {}\n", each);
  if (choice.candidates.empty()) return 1;
  print_start(choice, need);
  return 0;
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
  app.add_option("--seeds", arguments->seeds, "runs for each figure that depends on chance")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
  return [arguments, &app] {
    bool told = false;
    for (const CLI::Option* each : app.get_options())
      told = told || (each->count() != 0 && each->get_name() != "--seeds");
    if (!told) ask_all(app);
    return answer(*arguments);
  };
}

}  // namespace quorate::lab
