// A replicated counter. README.md tells how to run three nodes, and how to test the counter under faults.
#include <charconv>
#include <iostream>

#include <quorate/node.h>
#include <quorate/simulate.h>

class Counter final : public quorate::StateMachine {
 public:
  std::string execute(std::string_view command, quorate::Store& store) override {
    long add = 0;
    const auto parsed = std::from_chars(command.begin(), command.end(), add);
    if (parsed.ec != std::errc()) return "not a number";
    long sum = 0;
    if (__builtin_add_overflow(std::stol(answer("", store)), add, &sum)) return "too large";
    store.put("sum", std::to_string(sum));
    return std::to_string(sum);
  }
  std::string answer(std::string_view /*query*/, const quorate::Store& store) const override {
    return store.get("sum").value_or("0");
  }
};

auto make_counter() { return std::make_unique<Counter>(); }

// Runs the counter in simulated clusters whose nodes, disks, clocks and links fail.
int simulate() {
  quorate::Simulation simulation;
  simulation.runs = 20;
  simulation.command = [](std::uint64_t random) { return std::to_string(random % 100); };
  simulation.invariant = [](const auto& read) { return std::stol(read("")) >= 0; };
  simulation.trace_file = "failed.json";
  const quorate::SimulationReport report = quorate::simulate(make_counter, simulation);
  std::cout << report.text << "\n";
  return report.ok ? 0 : 1;
}

// Answers each line of the input: "get" reads the sum, and a number is added to it.
int serve(const quorate::NodeOptions& options) {
  auto node = quorate::Node::open(options, make_counter);
  if (!node) {
    std::cerr << node.error().message << "\n";
    return 1;
  }
  for (std::string line; std::getline(std::cin, line);) {
    const auto result = line == "get" ? node->read("") : node->propose(line);
    std::cout << (result ? *result : result.error().message) + "\n" << std::flush;
  }
  return node->status() ? 0 : 1;
}

int main(int argc, char** argv) {
  const std::string first = argc > 1 ? argv[1] : "";
  if (first == "simulate") return simulate();
  if (argc < 3 || (first != "1" && first != "2" && first != "3")) {
    std::cerr << "usage: counter 1|2|3 DIRECTORY [PROTOCOL]\n       counter simulate\n";
    return 2;
  }
  return serve({.id = std::stoul(first),
                .directory = argv[2],
                .members = {{1, "127.0.0.1:7101"}, {2, "127.0.0.1:7102"}, {3, "127.0.0.1:7103"}},
                .cluster = 4711,
                .keyspace = "counter",
                .protocol = argc > 3 ? argv[3] : "raft"});
}
