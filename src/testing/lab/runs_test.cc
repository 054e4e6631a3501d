// `quorate lab run` and `quorate lab show`: what they play, and what they make of it.
#include <sstream>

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
    const Played played = play(find_wanted(what));
    return played.story.happenings.empty() ? "nothing happens" : played.unmet;
  } catch (const Refusal& refusal) {
    return refusal.problem;
  }
}

std::string film_for(const Wanted& scenario) {
  sim::Trace trace;
  (void)play(scenario, &trace);
  return film_of(trace.finish()).value_or("");
}

// The captions that no expectation follows before the next one. The first caption is about the whole run.
std::vector<std::string> unchecked_captions(std::string_view scenario) {
  std::vector<std::string> open;
  std::string caption;
  bool checked = true;
  bool within = true;  // a caption of several lines
  std::istringstream lines(commands_of(scenario) + "end\n#\n");
  for (std::string line; std::getline(lines, line);) {
    if (line.starts_with('#') && !within) {
      if (!checked) open.push_back(caption);
      caption = line;
      checked = false;
    }
    within = line.starts_with('#');
    checked = checked || line.starts_with("expect ");
  }
  if (!scenario.contains("\nexpect ")) open.push_back(first_sentence(scenario));
  return open;
}

TEST(LabRun, ExpectationsStandBehindEveryCaption) {
  for (const Scenario& scenario : scenarios())
    EXPECT_THAT(unchecked_captions(scenario.text), testing::IsEmpty()) << scenario.name;
  EXPECT_THAT(unchecked_captions("# all\nnodes 1\n# one\nsettle\n# two\nexpect x\n# three\n"),
              testing::ElementsAre("# one", "# three"));
}

TEST(LabRun, ExpectSeenLooksBackToTheCaption) {
  const auto unmet = [](const std::string& text) {
    return play({"mine", "protocol raft\nnodes 3\npartition 1,2 | 3\ncampaign 1\nsettle\n" + text}).unmet;
  };
  EXPECT_EQ(unmet("expect seen 2->1 RequestVoteReply vote_granted=yes\nexpect seen 1 leads\n"), "");
  EXPECT_EQ(unmet("expect seen 1->3 lost PreVote\nexpect unseen 1->3 PreVote\nexpect unseen 2 leads\n"), "");
  EXPECT_EQ(unmet("expect seen 2 writes 1.1:no-op\nstate\nexpect seen n3 term=0\n"), "");
  EXPECT_THAT(unmet("expect seen 3->1 RequestVoteReply\n"), HasSubstr("FAILED to see"));
  EXPECT_THAT(unmet("expect unseen 1 leads\n"), HasSubstr("there is leads epoch 1"));
  EXPECT_THAT(unmet("# Later.\nexpect seen 1 leads\n"), HasSubstr("line 7"));
  EXPECT_THROW(unmet("expect seen\n"), Refusal);
}

TEST(LabShow, ARunEndsAtTheExpectationThatFails) {
  const Wanted mine{"mine", "protocol raft\r\nnodes 3\r\nelect\r\n expect leader 2 \r\npropose 1 later\r\n"};
  EXPECT_EQ(play(mine).unmet, R"(line 4, "expect leader 2": node 2 FAILED to lead)");
  EXPECT_THAT(film_for(mine),
              testing::AllOf(HasSubstr("RequestVote"), HasSubstr("unmet"), Not(HasSubstr("later"))));
}

TEST(LabShow, AFilmHasTheBlocksAndVotesThatTracesHoldEncoded) {
  EXPECT_THAT(
      film_for(find_wanted("pow_double_spend")),
      testing::AllOf(HasSubstr(R"("height":2,"producer":)"), HasSubstr(R"(["genesis/cheat","merchant"])"),
                     HasSubstr(R"("event":"traitor")")));
  EXPECT_THAT(film_for(find_wanted("hotstuff")),
              testing::AllOf(HasSubstr(R"("view":1,"parent":0,"requests":1)"),
                             HasSubstr(R"("view":2,"parent":1,"requests":0)")));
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
    return sim::draw(play({"mine", "protocol raft\nnodes 3\ncampaign 1\n" + text}).story, "lanes");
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
