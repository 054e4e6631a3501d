#include "runtime/meeting.h"

#include <algorithm>
#include <array>
#include <future>
#include <semaphore>
#include <thread>

#include <gtest/gtest.h>

namespace quorate::runtime {
namespace {

// Each thread counts in two steps. A host that saw a step between them, or a count that moves, was not alone.
TEST(Meeting, TheHostIsAloneAndEverybodyGetsOn) {
  constexpr std::size_t threads = 4;
  constexpr int pieces = 3000;
  struct Worker {
    Meeting::Member member;
    int begun = 0;
    int ended = 0;
  };
  Meeting meeting;
  std::array<Worker, threads> workers;
  for (Worker& worker : workers) {
    worker.member = {.home = &worker == workers.data(), .wake = [] {}};
    meeting.join(worker.member);
  }
  std::vector<std::jthread> running;
  for (Worker& worker : workers) {
    running.emplace_back([&] {
      for (int piece = 0; piece < pieces; ++piece) {
        meeting.between(worker.member);
        ++worker.begun;
        if (piece % 10 == 0) {
          meeting.gather(worker.member);
          std::array<int, threads> before{};
          std::ranges::transform(workers, before.begin(), &Worker::begun);
          std::this_thread::yield();
          for (std::size_t at = 0; at < threads; ++at) {
            EXPECT_EQ(workers[at].begun, before[at]);
            // Only the home reactor is promised that no other is in the middle of its work.
            EXPECT_TRUE(!worker.member.home || at == 0 || workers[at].begun == workers[at].ended);
          }
        }
        ++worker.ended;
      }
      meeting.leave(worker.member);
    });
  }
}

TEST(Meeting, TheHomeReactorRunsErrandsWhileItWaits) {
  Meeting meeting;
  std::promise<void> ran;
  Meeting::Member home{.home = true, .wake = [] {}, .errands = [&] { ran.set_value(); }};
  std::binary_semaphore called(0);
  Meeting::Member side{.wake = [&] { called.release(); }};
  meeting.join(home);
  meeting.join(side);
  const std::jthread long_piece([&] {
    called.acquire();
    meeting.nudge();
    ran.get_future().wait();
    meeting.between(side);
  });
  meeting.gather(home);
  EXPECT_TRUE(home.hosts);
  meeting.between(home);
  EXPECT_FALSE(home.hosts);
}

}  // namespace
}  // namespace quorate::runtime
