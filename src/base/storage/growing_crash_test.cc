// A GrowingHome beside a memory engine, while steps on the disk fail and the process dies at them.
#include <algorithm>
#include <array>
#include <fstream>
#include <stdexcept>
#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "core/rng.h"
#include "storage/growing_home.h"
#include "storage/memory_engine.h"
#include "storage/test_states.h"

namespace quorate::storage::growing_crash_test {
namespace {

using test_states::Rows;
using test_states::rows_of;

// At a crash the step and all later ones are not taken, those that would tidy up included.
enum class Fault : std::uint8_t { crash, full_once };

bool among(const std::vector<Rows>& states, const Rows& rows) { return std::ranges::count(states, rows) > 0; }

class Twins {
 public:
  explicit Twins(std::uint64_t seed) : rng_(seed) { start(); }

  void plan(Fault fault, std::uint64_t steps_from_now) {
    fault_ = fault;
    due_ = steps_ + steps_from_now;
  }
  void spare() { due_ = 0; }
  [[nodiscard]] bool struck() const { return due_ != 0 && steps_ >= due_; }

  void write() { write(*live_, *model_live_, false); }
  void swell() { write(*live_, *model_live_, true); }
  void shrink() {
    for (Engine* each : {live_.get(), model_live_.get()}) each->erase(Table{3}, "large");
  }

  // With writes, a snapshot and a cursor between its beginning and its job.
  void flush() {
    auto job = live_->begin_flush();
    const Rows begun = rows_of(*model_live_);
    write();
    const Rows now = rows_of(*model_live_);
    auto snapshot = live_->snapshot();
    auto cursor = live_->cursor(Table{1});
    const bool flushed = job().has_value();
    job = nullptr;
    EXPECT_TRUE(flushed || struck());
    EXPECT_TRUE(rows_of(*snapshot) == now);
    EXPECT_TRUE(rows_of(*live_) == now);
    const auto model_cursor = model_live_->cursor(Table{1});
    for (cursor->seek(""), model_cursor->seek(""); model_cursor->valid();
         cursor->next(), model_cursor->next())
      ASSERT_TRUE(cursor->valid() && cursor->key() == model_cursor->key());
    EXPECT_FALSE(cursor->valid());
    if (flushed) durable_.clear();
    durable_.push_back(begun);
    snapshot.reset();
    cursor.reset();
    if (dead_) restart();
  }

  // As a replica does it: rows, a flush, a last row, a flush, the promotion.
  void receive(bool large_rows, bool large_last) {
    const auto model = make_memory_engine();
    std::vector<Rows> staged;  // what a crash may leave of it; none: anything
    const auto fill = [&] {
      const auto staging = home_->create_staging();
      if (!staging) return false;
      staged.emplace_back();
      for (const bool large : {large_rows, large_last}) {
        write(**staging, *model, false);
        write(**staging, *model, large);
        staged.push_back(rows_of(*model));
        const bool failed = (*staging)->failure().has_value();
        if (!(*staging)->flush()) return false;
        EXPECT_FALSE(failed) << "a flush tells of a write that was not done";
        staged.erase(staged.begin());
      }
      return true;
    };
    if (!fill()) {
      EXPECT_TRUE(struck());
      restart();
      if (!staged.empty()) {
        EXPECT_TRUE(among(staged, staged_rows().value()));
      }
      return;
    }
    live_.reset();
    const bool promoted = home_->promote_staging().has_value();
    EXPECT_TRUE(promoted || struck());
    if (promoted) durable_.clear();
    durable_.push_back(staged.back());
    restart();
    if (const auto left = staged_rows()) {
      EXPECT_FALSE(promoted);
      EXPECT_TRUE(*left == staged.back());
    } else {
      EXPECT_TRUE(rows_of(*live_) == staged.back()) << "the received state is lost";
    }
  }

  void set_aside() {
    live_.reset();
    if (home_->set_aside_live()) durable_.clear();
    durable_.emplace_back();
    restart();
  }

  void restart() {
    live_.reset();
    home_.reset();
    if (std::exchange(dead_, false)) std::ofstream(path_ + "/next-live") << "QUORASML and then torn";
    start();
  }

  Rng& rng() { return rng_; }

 private:
  void write(Engine& engine, Engine& model, bool large) {
    Batch batch;
    for (auto n = 1 + rng_.below(12); n > 0; --n) {
      const auto table = std::array{Table::system, Table{1}, Table{7}}[rng_.below(3)];
      std::string key(rng_.below(3), static_cast<char>(rng_.below(4) * 85));
      if (rng_.chance(0.3)) {
        batch.erase(table, std::move(key));
      } else {
        batch.put(table, std::move(key), std::string(rng_.below(40), static_cast<char>(rng_.below(256))));
      }
    }
    if (large) batch.put(Table{3}, "large", std::string(small_state_bytes, 'x'));
    engine.write(batch);
    model.write(batch);
  }

  // Without faults.
  IoResult<Rows> staged_rows() {
    const auto due = std::exchange(due_, 0);
    const auto steps = steps_;
    const auto staging = home_->open_staging();
    due_ = due;
    steps_ = steps;
    if (!staging) return std::unexpected(staging.error());
    return rows_of(**staging);
  }

  IoResult<void> before(std::string_view step) {
    if (!dead_ && ++steps_ != due_) return {};
    dead_ = fault_ == Fault::crash;
    return std::unexpected(IoError{IoErrorKind::full, std::string(step)});
  }

  // The state must be that of the last flush that succeeded, or of one that failed since.
  void start() {
    for (int attempt = 0; attempt < 2 && !live_; ++attempt) {
      home_ = std::make_unique<GrowingHome>(path_, RocksConfig{}, [this](auto step) { return before(step); });
      if (auto opened = home_->open_live(); opened && !dead_) live_ = std::move(*opened);
      dead_ = false;
    }
    if (!live_) throw std::runtime_error("the state can not be opened");
    const Rows found = rows_of(*live_);
    EXPECT_TRUE(among(durable_, found)) << "at step " << steps_;
    durable_ = {found};
    model_live_ = make_memory_engine();
    for (const auto& [name, value] : found) model_live_->put(name.first, name.second, Bytes::copy(value));
  }

  test_states::Scratch scratch_;
  std::string path_ = scratch_.path + "/state/keyspace";
  Rng rng_;
  Fault fault_ = Fault::crash;
  std::uint64_t steps_ = 0;
  std::uint64_t due_ = 0;
  bool dead_ = false;
  std::unique_ptr<Engine> model_live_;
  std::vector<Rows> durable_{1};
  std::unique_ptr<GrowingHome> home_;
  std::unique_ptr<Engine> live_;
};

// Runs the story once for each of its steps and each fault.
void at_every_step(void (*story)(Twins&)) {
  for (const Fault fault : {Fault::crash, Fault::full_once}) {
    for (std::uint64_t step = 1;; ++step) {
      SCOPED_TRACE(::testing::Message() << "fault " << int{std::to_underlying(fault)} << " at step " << step);
      Twins twins(step);
      twins.flush();
      twins.flush();
      twins.plan(fault, step);
      story(twins);
      const bool struck = twins.struck();
      twins.spare();
      twins.flush();
      twins.restart();
      if (::testing::Test::HasFailure()) return;
      if (struck) continue;
      EXPECT_GT(step, 3U);
      break;
    }
  }
}

TEST(GrowingCrash, SmallFlushes) {
  at_every_step([](Twins& twins) {
    twins.flush();
    twins.flush();
    twins.set_aside();
    twins.flush();
  });
}

TEST(GrowingCrash, TheMove) {
  at_every_step([](Twins& twins) {
    twins.swell();
    twins.flush();
    twins.shrink();  // after a move that failed late, the file would do again
  });
}

TEST(GrowingCrash, ASmallStateIsReceived) {
  at_every_step([](Twins& twins) { twins.receive(false, false); });
}

TEST(GrowingCrash, AReceivedStateMovesAfterItsFirstFlush) {
  at_every_step([](Twins& twins) { twins.receive(false, true); });
}

TEST(GrowingCrash, RandomWalks) {
  for (std::uint64_t seed = 1; seed <= 6 && !HasFailure(); ++seed) {
    SCOPED_TRACE(seed);
    Twins twins(seed);
    Rng& rng = twins.rng();
    for (int round = 0; round < 60 && !HasFailure(); ++round) {
      if (round == 0 || twins.struck())
        twins.plan(rng.chance(0.5) ? Fault::crash : Fault::full_once, 1 + rng.below(16));
      switch (rng.below(16)) {
        case 0: twins.swell(); break;
        case 1: twins.shrink(); break;
        case 2: twins.restart(); break;
        case 3: twins.set_aside(); break;
        case 4:
        case 5: twins.receive(rng.chance(0.2), rng.chance(0.2)); break;
        case 6: twins.write(); break;
        default: twins.flush();
      }
    }
  }
}

}  // namespace
}  // namespace quorate::storage::growing_crash_test
