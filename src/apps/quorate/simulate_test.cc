#include "quorate/simulate.h"

#include <filesystem>

#include <gmock/gmock.h>

#include "runtime/test_directory.h"

namespace quorate {
namespace {

enum class Bug { none, cache_not_loaded, answers_from_memory, stores_a_clock, throws };

class CachedSum final : public StateMachine {
 public:
  explicit CachedSum(Bug bug) : bug_(bug) {}

  void load(const Store& store) override {
    if (bug_ != Bug::cache_not_loaded) sum_ = std::stol(store.get("sum").value_or("0"));
  }
  std::string execute(std::string_view command, Store& store) override {
    static int clock = 0;
    if (bug_ == Bug::throws && command == "7") throw std::runtime_error("seven");
    if (bug_ == Bug::stores_a_clock) store.put("at", std::to_string(++clock));
    latest_ = sum_ += std::stol(std::string(command));
    store.put("sum", std::to_string(sum_));
    return std::to_string(sum_);
  }
  std::string answer(std::string_view /*query*/, const Store& store) const override {
    return bug_ == Bug::answers_from_memory ? std::to_string(latest_) : store.get("sum").value_or("0");
  }

 private:
  Bug bug_;
  long sum_ = 0;
  long latest_ = 0;
};

// A plain model that stores the leader's clock and the place of each command.
class Timed final : public models::Model {
 public:
  explicit Timed(storage::Table table) : table_(table) {}
  void open(storage::Engine& state) override { state_ = &state; }
  std::optional<Bytes> begin_at(const models::Place& place, const Bytes& command, storage::Transaction& txn,
                                models::Pace& /*pace*/) override {
    txn.put(table_, "index", to_string(place.index));
    return apply(command, txn);
  }
  Bytes apply(const Bytes& command, storage::Transaction& txn) override {
    txn.put(table_, "last", command);
    return command;
  }
  void committed(Index /*index*/) override {}
  std::optional<Bytes> periodic(const models::ClockReading& now) override {
    return Bytes::copy("tick " + std::to_string(now.shown.count()));
  }
  Bytes query(const Bytes& /*request*/) override { return digest(); }
  Bytes digest() const override {
    std::string last;
    state_->get(table_, "last", last);
    return Bytes::copy(last);
  }

 private:
  storage::Table table_;
  storage::Engine* state_ = nullptr;
};

MakeStateMachine sum_with(Bug bug) {
  return [bug] { return std::make_unique<CachedSum>(bug); };
}

Simulation digits(std::uint64_t runs) {
  const auto digit = [](std::uint64_t random) { return std::to_string(random % 10); };
  return {.command = digit, .query = digit, .runs = runs, .operations = 200};
}

TEST(Simulate, ACorrectStateMachinePassesUnderEachProtocol) {
  Simulation simulation = digits(4);
  for (const char* protocol : {"raft", "multi_paxos", "zab", "paxos"}) {
    simulation.protocol = protocol;
    const auto report = simulate(sum_with(Bug::none), simulation);
    EXPECT_TRUE(report.ok) << protocol << ": " << report.text;
    EXPECT_GT(report.commands, 100U);
    EXPECT_GT(report.faults, 0U);
  }
}

TEST(Simulate, EachKindOfBugIsFoundAndNamed) {
  EXPECT_EQ(simulate(sum_with(Bug::cache_not_loaded), digits(50)).violated, "result");
  EXPECT_EQ(simulate(sum_with(Bug::answers_from_memory), digits(50)).violated, "answer");
  EXPECT_EQ(simulate(sum_with(Bug::stores_a_clock), digits(1)).violated, "state");
  EXPECT_THAT(simulate(sum_with(Bug::throws), digits(5)).text, testing::HasSubstr("\"7\", throws: seven"));
  Simulation bounded = digits(5);
  bounded.invariant = [](const auto& read) { return std::stol(read("")) < 100; };
  EXPECT_EQ(simulate(sum_with(Bug::none), bounded).violated, "invariant");
}

TEST(Simulate, TheFailedSeedFailsAgainAndLeavesATrace) {
  const runtime::TestDirectory directory;
  const auto first = simulate(sum_with(Bug::cache_not_loaded), digits(50));
  Simulation again = digits(1);
  again.first_seed = first.seed;
  again.trace_file = directory.path() + "/failed.json";
  EXPECT_THAT(simulate_async(sum_with(Bug::cache_not_loaded), again).get().text,
              testing::StartsWith(first.text));
  EXPECT_GT(std::filesystem::file_size(again.trace_file), 1000U);
}

TEST(Simulate, APlainModelGetsItsPeriodicCommands) {
  Simulation simulation = digits(3);
  bool ticked = false;
  simulation.invariant = [&](const auto& read) {
    ticked = ticked || read("").starts_with("tick");
    return true;
  };
  const auto report = simulate([] { return std::make_unique<Timed>(storage::Table{6}); }, simulation);
  EXPECT_TRUE(report.ok) << report.text;
  EXPECT_TRUE(ticked);
  EXPECT_THAT(simulate([] { return std::make_unique<Timed>(storage::Table{7}); }, simulation).text,
              testing::HasSubstr("table 7"));
}

TEST(Simulate, UnusableOptionsDoNotPass) {
  Simulation misspelt = digits(1);
  misspelt.faults = "los";
  for (const Simulation& each : {Simulation(), digits(0), misspelt})
    EXPECT_EQ(simulate(sum_with(Bug::none), each).violated, "options");
  EXPECT_THAT(simulate([] { return nullptr; }, digits(1)).text, testing::HasSubstr("returned null"));
}

}  // namespace
}  // namespace quorate
