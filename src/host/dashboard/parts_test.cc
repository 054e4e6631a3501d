#include <map>

#include <gmock/gmock.h>

#include "core/rng.h"
#include "dashboard/heat.h"
#include "dashboard/history.h"
#include "dashboard/json.h"
#include "dashboard/pager.h"
#include "dashboard/tape.h"

namespace quorate::dashboard {
namespace {

TEST(Heat, FindsTheHotKeyAmongManyAndInventsNone) {
  Heat heat;
  for (int second = 0; second < 30; ++second) {
    for (int write = 0; write < 300; ++write)
      heat.note(write % 3 == 0 ? "hot" : std::to_string(second * 300 + write), 1);
    heat.fade(1s);
  }
  EXPECT_EQ(heat.hottest().front().key, "hot");
  EXPECT_NEAR(heat.hottest().front().writes, 100, 2);
  EXPECT_LT(heat.hottest()[1].writes, 1);
  for (int second = 0; second < 60; ++second) heat.fade(1s);
  EXPECT_TRUE(heat.hottest().empty());
}

TEST(History, KeepsAnHourAndSurvivesAClockThatIsSetBack) {
  History history;
  for (int second = 0; second < 7200; ++second) history.add(24h + second * 1s, {.covered = 1s, .writes = 5});
  EXPECT_EQ(history.points(Span::hour).size(), 120U);
  EXPECT_EQ(history.points(Span::hour).front().writes, 150U);
  EXPECT_EQ(history.points(Span::minutes).size(), 150U);
  history.add(1h, {});
  EXPECT_EQ(history.points(Span::hour).size(), 1U);
}

TEST(Json, AnyBytesStayText) {
  EXPECT_EQ(json_of(Fact{"é\"\\\n<", "\xff\xc3"}),
            R"({"name":"é\u0022\u005c\u000a\u003c","value":"\ufffd\ufffd"})");
  EXPECT_EQ(json_of(std::vector<double>{0.5, std::nan("")}), "[0.5,0]");
}

// Against a plain listing, for random keys, folders, searches and rights.
TEST(Pager, PagesTogetherAreTheWholeAnswer) {
  Rng rng(1);
  const auto word = [&](std::uint64_t longest) {
    std::string made;
    for (std::uint64_t left = rng.next() % (longest + 1); left != 0; --left)
      made += std::string_view("ab/0\0\xff", 6)[rng.next() % 6];
    return made;
  };
  for (int round = 0; round < 30; ++round) {
    std::map<std::string, bool> keys;  // and whether each may be seen
    for (int count = 0; count < 3000; ++count) keys[word(7)] = rng.next() % (round % 2 == 0 ? 2 : 500) == 0;
    Query query{.folder = round % 3 == 0 ? "" : word(1) + "/", .search = round % 5 == 0 ? "B0" : ""};
    std::vector<std::string> wanted, got;
    for (const auto& [key, seen] : keys) {
      if (!seen || !key.starts_with(query.folder)) continue;
      const std::size_t cut = query.search.empty() ? key.find('/', query.folder.size()) : key.npos;
      const std::string row = cut == key.npos ? key : key.substr(0, cut + 1);
      const bool found = query.search.empty() || key.find("b0", query.folder.size()) != key.npos;
      if (found && (wanted.empty() || wanted.back() != row)) wanted.push_back(row);
    }
    do {
      Pager pager(query, '/');
      while (pager.wants()) {
        const auto at = keys.lower_bound(pager.from());
        at == keys.end() ? pager.end() : at->second ? void(pager.take(at->first, "")) : pager.pass(at->first);
      }
      const Page page = pager.page();
      ASSERT_LE(page.rows.size(), rows_of_a_page);
      for (const Row& row : page.rows) got.push_back(row.key.str());
      query.from = page.next;
      if (page.next.ends_with('\0') && !keys.at(page.next.substr(0, page.next.size() - 1))) {
        ASSERT_TRUE(page.next_is_secret);
      }
    } while (!query.from.empty());
    ASSERT_EQ(got, wanted) << round;
  }
}

TEST(Film, JoinsTheEndsOfMessagesAcrossClocks) {
  using Kind = Take::Kind;
  const NodeId one(1), two(2);
  Survey survey;
  survey.answers[two].ahead = 1h;
  const Replica keyspace{.seats = {{one, one}, {two, two}}};
  Tapes tapes;
  tapes[one] = {.begun = 24h,
                .takes = {{Kind::sent, 10ms, two, 7, 0, "Beat"},
                          {Kind::sent, 20ms, two, 7, 0, "Beat"},
                          {Kind::appended, 30ms, {}, 1, 1, "command", Bytes::literal("secret")}}};
  tapes[two] = {.begun = 25h, .takes = {{Kind::received, 21ms, one, 7, 0, "Beat"}, {Kind::durable, 1s}}};
  const std::string film = film_of(survey, keyspace, tapes, {});
  EXPECT_THAT(film,
              testing::HasSubstr(R"({"t":0,"event":"send","node":1,"to":2,"says":"Beat","arrives":[]})"));
  EXPECT_THAT(film,
              testing::HasSubstr(
                  R"({"t":10000000,"event":"send","node":1,"to":2,"says":"Beat","arrives":[11000000]})"));
  EXPECT_FALSE(film.contains("secret"));
  EXPECT_TRUE(film_of(survey, keyspace, tapes, {Bytes::literal("secret")}).contains("secret"));
}

}  // namespace
}  // namespace quorate::dashboard
