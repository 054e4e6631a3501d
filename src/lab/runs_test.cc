// `quorate lab run` and `quorate lab show`: what they play, and what they make of it.
#include <gmock/gmock.h>

#include "lab/film.h"
#include "lab/page.h"
#include "lab/protocols.h"
#include "lab/scenarios.h"
#include "lab/stage.h"
#include "lab/verbs/verbs.h"

namespace quorate::lab {
namespace {

using testing::HasSubstr;
using testing::Not;

// What goes wrong, if something does.
std::string problem_of(const std::string& what) {
  try {
    return play(find_wanted(what)).happenings.empty() ? "nothing happens" : "";
  } catch (const Refusal& refusal) {
    return refusal.problem;
  }
}

TEST(LabRun, EveryScenarioComesOut) {
  for (const Scenario& scenario : scenarios()) {
    EXPECT_EQ(problem_of(std::string(scenario.name)), "") << scenario.name;
    EXPECT_NE(first_sentence(scenario.text), "") << scenario.name;
  }
}

TEST(LabRun, EveryProtocolHasAShortRun) {
  for (const Entry& protocol : protocols())
    EXPECT_EQ(problem_of(std::string(protocol.name)), "") << protocol.name;
}

TEST(LabRun, WhatIsNotThereIsAnsweredWithWhatIsAlike) {
  EXPECT_THAT(problem_of("figure_8"), HasSubstr("raft_figure_8"));
  EXPECT_THAT(problem_of("nonsense"), HasSubstr("quorate lab run"));
}

TEST(LabRun, SpacesAndCommentsDoNotChangeAScenario) {
  const auto drawn = [](const std::string& text) {
    return sim::draw(play({"mine", "protocol raft\nnodes 3\ncampaign 1\n" + text}), "lanes");
  };
  EXPECT_EQ(drawn("deliver 1 -> 2 # first\n  # then\npartition 1, 2|3\nadvance 1 ,2 2s\nsettle\n"),
            drawn("deliver 1->2\npartition 1,2 | 3\nadvance 1,2 2000ms\nsettle\n"));
}

TEST(LabRun, OneMistakeGivesOneMessage) {
  for (const char* text :
       {"protocol rat\nnodes 3\nelect\n", "nodes 3\nelect\n", "protocol raft\nnodes 3\npartition 1 | 7\n"})
    EXPECT_THAT(sim::run_scenario(text).mistakes, testing::SizeIs(1)) << text;
  EXPECT_THROW((void)play({"empty", "# only a comment\n\n"}), Refusal);
}

TEST(LabRun, CommandsAreWithoutWhatHappened) {
  const std::string commands = commands_of("# one\npropose 1 a\n----\n1 commits 1 a\n\nsettle\n");
  EXPECT_EQ(commands, "# one\npropose 1 a\nsettle\n");
}

TEST(LabShow, AFilmSaysAllInWordsAndAPageHoldsIt) {
  sim::Trace trace;
  (void)play(find_wanted("raft_figure_8"), &trace);
  const auto film = film_of(trace.finish());
  ASSERT_TRUE(film);
  EXPECT_THAT(*film, HasSubstr(R"("event":"append")"));
  EXPECT_THAT(*film, HasSubstr(R"("says":"old")"));
  EXPECT_THAT(*film, HasSubstr(R"("event":"chapter")"));
  EXPECT_THAT(*film, HasSubstr(R"("event":"links")"));
  const std::string page = page_of(*film);
  EXPECT_THAT(page, HasSubstr("</html>"));
  EXPECT_THAT(page, Not(HasSubstr("@FILM@")));
}

TEST(LabShow, AFilmTellsWhoIsInDoubt) {
  sim::Trace trace;
  (void)play(find_wanted("two_phase_blocked"), &trace);
  const std::string film = film_of(trace.finish()).value_or("");
  EXPECT_THAT(film, HasSubstr("promised=1.1.1"));
  EXPECT_THAT(film, HasSubstr(R"(],"says":"Decision )")) << "what arrives was on its way, also behind a loss";
}

TEST(LabShow, NoMessageEndsThePagesScript) {
  EXPECT_THAT(page_of(R"([{"says":"</script>"}])"), HasSubstr(R"("says":"\u003c/script>")"));
}

TEST(LabShow, WhatIsNoTraceIsNoFilm) { EXPECT_FALSE(film_of("[1]")); }

}  // namespace
}  // namespace quorate::lab
