// How a time to live merges with other writes. The rules are in docs/guide/gossip.md.
#include <set>

#include <gtest/gtest.h>

#include "redis/model/test_support.h"
#include "redis/ring/commands.h"
#include "redis/ring/store.h"

namespace quorate::eventual {
namespace {

using models::redis::Line;

// Three copies of the key "k", which hear of each other only when they are told to.
struct Expiries : testing::Test {
  std::string say(std::size_t node, const Line& line) {
    const auto request = models::redis::request_of(line);
    authors[node].time = static_cast<std::uint64_t>(++now_ms + ahead_ms[node]) * 1000 + hybrid_lead_us;
    Seen* const keys[] = {&copies[node]};
    return execute(parse(request), {{}, now_ms + ahead_ms[node]}, keys, authors[node]);
  }
  void meet() {
    for (Seen& each : copies) merge(copies[0].value, Value(each.value));
    for (Seen& each : copies) each.value = copies[0].value;
  }
  void sweep(std::size_t node) {
    Edit edit(copies[node].value, authors[node]);
    if (has_expired(copies[node].value, now_ms)) edit.remove_expired();
    edit.apply();
  }

  std::int64_t now_ms = 1'000'000;
  std::array<std::int64_t, 3> ahead_ms{};
  std::uint64_t hybrid_lead_us = 0;
  std::array<Author, 3> authors{Author{1}, Author{2}, Author{3}};
  std::array<Seen, 3> copies{};
};

TEST_F(Expiries, ACommandThatChangesNothingLeavesAnExpiredKeyAlone) {
  for (const Line& create : {Line{"set", "k", "v"}, Line{"sadd", "k", "v"}, Line{"hset", "k", "f", "v"}}) {
    say(0, {"del", "k"});
    say(0, create);
    say(0, {"pexpire", "k", "10"});
    now_ms += 20;
    const Value before = copies[0].value;
    for (const Line& line : {Line{"expire", "k", "100"}, Line{"expire", "k", "0"}, Line{"persist", "k"},
                             Line{"getex", "k"}, Line{"getex", "k", "ex", "9"}, Line{"srem", "k", "other"},
                             Line{"hdel", "k", "other"}, Line{"incrby", "k", "x"}, Line{"touch", "k"}}) {
      say(0, line);
      EXPECT_EQ(copies[0].value, before) << create[0] << " " << line[0];
    }
  }
}

TEST_F(Expiries, ADeleteTakesAlsoAKeyThatWasExtendedElsewhere) {
  say(0, {"set", "k", "v", "px", "10"});
  meet();
  say(1, {"expire", "k", "100"});
  now_ms += 20;
  EXPECT_EQ(say(0, {"del", "k"}), ":0\r\n");
  meet();
  EXPECT_EQ(say(1, {"exists", "k"}), ":0\r\n");
}

TEST_F(Expiries, AWriteAfterTheEndBeginsANewKey) {
  say(0, {"incr", "k"});
  say(0, {"pexpire", "k", "10"});
  say(2, {"incrby", "k", "100"});
  now_ms += 20;
  say(1, {"incrby", "k", "7"});
  meet();
  EXPECT_EQ(say(0, {"get", "k"}), "$1\r\n7\r\n");
  EXPECT_EQ(say(0, {"ttl", "k"}), ":-1\r\n");
  EXPECT_EQ(say(0, {"expire", "k", "50"}), ":1\r\n");
  EXPECT_EQ(say(0, {"incr", "k"}), ":8\r\n");
}

TEST_F(Expiries, TheLaterOfPersistAndExpireWins) {
  say(0, {"sadd", "k", "x"});
  say(0, {"expire", "k", "100"});
  meet();
  say(0, {"expire", "k", "5"});
  say(1, {"persist", "k"});
  meet();
  EXPECT_EQ(say(0, {"ttl", "k"}), ":-1\r\n");
  say(0, {"expire", "k", "100"});
  meet();
  say(1, {"persist", "k"});
  say(0, {"expire", "k", "5"});
  meet();
  EXPECT_EQ(say(1, {"ttl", "k"}), ":5\r\n");
}

TEST_F(Expiries, WhatHasSeenATimeToLiveEndsWithItWhateverTheClocksShow) {
  ahead_ms[1] = 3'600'000;
  say(1, {"sadd", "k", "early"});
  meet();
  say(0, {"pexpire", "k", "10"});
  hybrid_lead_us = 7'200'000'000;
  say(0, {"sadd", "k", "late"});
  now_ms += 20;
  EXPECT_EQ(say(0, {"exists", "k"}), ":0\r\n");
}

// Each SADD has a member of its own. A member may be missing only if a later DEL could have seen it, or if
// some time to live that was not over when it was written is over now.
TEST_F(Expiries, NoMemberIsLostWithoutAReasonAndSweepingChangesNoReply) {
  Rng rng(1);
  for (int history = 0; history < 150; ++history) {
    copies = {};
    std::map<std::string, std::int64_t> written;
    std::set<std::int64_t> ends;
    for (int step = 0; step < 14; ++step) {
      const std::size_t node = rng.below(3);
      const std::uint64_t choice = rng.below(20);
      now_ms += static_cast<std::int64_t>(rng.below(15));
      if (choice < 8) {
        say(node, {"sadd", "k", std::to_string(step)});
        written[std::to_string(step)] = now_ms;
      } else if (choice < 12) {
        if (say(node, {"pexpire", "k", "20"}) == ":1\r\n") ends.insert(now_ms + 20);
      } else if (choice < 14) {
        say(node, {"persist", "k"});
      } else if (choice < 15) {
        say(node, {"del", "k"});
        written.clear();
      } else {
        merge(copies[node].value, Value(copies[rng.below(3)].value));
      }
    }
    Value backwards = copies[2].value;
    merge(backwards, copies[1].value), merge(backwards, copies[0].value);
    meet();
    ASSERT_EQ(copies[0].value, backwards);
    now_ms += 100;
    for (const auto& [member, when] : written) {
      if (ends.lower_bound(when) != ends.end()) continue;
      ASSERT_EQ(say(0, {"sismember", "k", member}), ":1\r\n") << history;
    }
    sweep(1);
    ASSERT_EQ(say(1, {"smembers", "k"}), say(0, {"smembers", "k"})) << history;
    ASSERT_FALSE(has_expired(copies[1].value, now_ms));
  }
}

struct StoredExpiries : Expiries {
  void keep(std::string_view name) { store.merge(key_of(0, name), copies[0].value, 0); }

  std::unique_ptr<storage::Engine> engine = storage::make_memory_engine();
  Store store{*engine, [this](const storage::Batch& batch) { engine->write(batch); }, 1};
};

TEST_F(StoredExpiries, APersistOfAKeyThatWasDeletedElsewhereLeavesNoRow) {
  say(0, {"set", "k", "v", "ex", "100"});
  meet();
  say(0, {"persist", "k"});
  say(1, {"del", "k"});
  meet();
  keep("k");
  while (store.collect(rounds_to_forget, 9)) continue;
  EXPECT_EQ(store.totals().rows, 0U);
}

TEST_F(StoredExpiries, OnlyWhatClientsSeeCountsAgainstAQuota) {
  const std::string large(5000, 'v');
  for (int i = 0; i < 2; ++i) {  // the second time, what was counted must follow the changes
    say(0, {"set", "k", large, "px", "10"});
    keep("k");
    EXPECT_TRUE(store.reaches(4000, now_ms));
    now_ms += 20;
    EXPECT_FALSE(store.reaches(1, now_ms));
    EXPECT_TRUE(store.reaches(4000, now_ms - 20)) << "the clock was set back";
    EXPECT_FALSE(store.reaches(1, now_ms));
    say(0, {"del", "k"});
    keep("k");
    EXPECT_FALSE(store.reaches(1, now_ms));
  }
  Line add{"sadd", "k"};
  for (int i = 0; i < 100; ++i) add.push_back(std::string(200, 'm') + std::to_string(i));
  say(0, add);
  keep("k");
  EXPECT_TRUE(store.reaches(20'000, now_ms));
  add[0] = "srem";
  add.pop_back();
  say(0, add);
  keep("k");
  EXPECT_FALSE(store.reaches(1000, now_ms));
  EXPECT_TRUE(store.reaches(200, now_ms));
  store.commit();
  Store reopened(*engine, [](const storage::Batch&) {}, 1);
  EXPECT_FALSE(reopened.reaches(1000, now_ms));
  EXPECT_TRUE(reopened.reaches(200, now_ms));
}

}  // namespace
}  // namespace quorate::eventual
