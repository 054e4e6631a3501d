#include "lab/command.h"

#include <set>

#include <gmock/gmock.h>

#include "lab/protocols.h"
#include "lab/text.h"

namespace quorate::lab {
namespace {

using testing::HasSubstr;

struct Said {
  int status = 0;
  std::string out;
  std::string errors;
};

Said run(std::vector<std::string> arguments) {
  testing::internal::CaptureStdout();
  testing::internal::CaptureStderr();
  Said said{.status = lab_main(std::move(arguments)), .out = {}, .errors = {}};
  said.out = testing::internal::GetCapturedStdout();
  said.errors = testing::internal::GetCapturedStderr();
  return said;
}

TEST(Lab, AVerbThatIsNotThereIsAnsweredWithThoseThereAre) {
  for (const auto& said : {run({"lst"}), run({})}) {
    EXPECT_EQ(said.status, 2);
    EXPECT_THAT(said.errors, HasSubstr("list"));
  }
  EXPECT_EQ(run({"list", "--jsn"}).status, 2);
}

TEST(Lab, HelpIsNoError) {
  const Said said = run({"list", "--help"});
  EXPECT_EQ(said.status, 0);
  EXPECT_THAT(said.out, HasSubstr("--json"));
}

TEST(LabList, TellsOfEveryProtocolWhatItIsFor) {
  const Said said = run({"list"});
  EXPECT_EQ(said.status, 0);
  std::set<std::string_view> names;
  for (const Entry& each : protocols()) {
    EXPECT_TRUE(names.insert(each.name).second) << each.name;
    EXPECT_FALSE(each.use_when.empty()) << each.name;
    EXPECT_FALSE(each.paper.empty()) << each.name;
    EXPECT_THAT(said.out, HasSubstr(wrapped("    use it when  ", each.use_when)));
  }
}

// The formula is drawn from two numbers: it must give the others, too.
TEST(LabList, TheFormulaOfNodesHolds) {
  for (const Entry& each : protocols()) {
    const std::size_t slope = each.nodes_for(2) - each.nodes_for(1);
    for (std::size_t f = 3; f < 7; ++f)
      EXPECT_EQ(each.nodes_for(f), each.nodes_for(1) + (f - 1) * slope) << each.name;
  }
}

TEST(LabCompare, WhatCanNotBeComparedIsRefused) {
  EXPECT_THAT(run({"compare", "raff"}).errors, HasSubstr("no protocol is called raff"));
  EXPECT_THAT(run({"compare", "pbft", "--nodes", "3"}).errors, HasSubstr("pbft needs 4 nodes"));
  EXPECT_EQ(run({"compare", "--latency", "-1"}).status, 2);
}

TEST(LabChoose, AnswersWithTheRowBehindIt) {
  const Said said = run({"choose", "--consistency", "order", "--latency", "5", "--seeds", "5"});
  EXPECT_EQ(said.status, 0);
  EXPECT_THAT(said.out, HasSubstr("Use it when"));
  EXPECT_THAT(said.out, HasSubstr("a decision costs"));
  EXPECT_THAT(said.out, testing::EndsWith("quorate dev --protocol raft --nodes 3\n"));
  EXPECT_EQ(run({"choose", "--faults", "lie", "--nodes", "3"}).status, 1);
}

TEST(LabPapers, WhatMakesNoSenseIsRefusedWithWhatThereIs) {
  EXPECT_THAT(run({"papers", "nakamoto"}).errors, HasSubstr("there are: elections"));
  EXPECT_THAT(run({"papers", "coins", "--set", "trails=5"}).errors, HasSubstr("trials: runs of each"));
  for (const char* trials : {"trials", "trials=", "trials=0", "trials=5x", "trials=nan", "trials=1e99"})
    EXPECT_THAT(run({"papers", "coins", "--set", trials}).errors, HasSubstr("a number from 1 to")) << trials;
  EXPECT_THAT(run({"papers", "elections", "--set", "failed=3"}).errors, HasSubstr("no majority"));
  EXPECT_EQ(run({"papers", "--set", "trials=5"}).status, 2);
}

TEST(LabPapers, PutsTheirsBesideOurs) {
  const Said said = run({"papers", "double-spend", "--set", "trials=100"});
  EXPECT_THAT(said.out, HasSubstr("theirs        ours"));
  EXPECT_THAT(said.out, HasSubstr("0.0009137   0.0009137"));
}

}  // namespace
}  // namespace quorate::lab
