#include "storage/growing_home.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <string>
#include <string_view>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <malloc.h>
#include <rocksdb/cache.h>

#include "core/rng.h"
#include "storage/crc32c.h"
#include "storage/small_state.h"
#include "storage/state_folder.h"
#include "storage/test_states.h"

namespace quorate::storage::growing_home_test {
namespace {

namespace fs = std::filesystem;
using test_states::Rows;
using test_states::rows_of;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

constexpr Table table{1};

std::vector<std::string> names_in(const std::string& path) {
  std::vector<std::string> names;
  for (const auto& entry : fs::directory_iterator(path)) names.push_back(entry.path().filename().string());
  std::ranges::sort(names);
  return names;
}

std::string content_of(const std::string& path) {
  std::string content(fs::file_size(path), '\0');
  std::ifstream(path, std::ios::binary).read(content.data(), static_cast<std::streamsize>(content.size()));
  return content;
}

void set(Engine& engine, const std::string& key, const std::string& value) {
  engine.put(table, key, Bytes::copy(value));
}

// With the checksum that the rest calls for.
std::string resealed(std::string file) {
  const std::uint32_t crc = crc32c(std::string_view(file).substr(12));
  for (std::size_t i = 0; i < 4; ++i) file[8 + i] = static_cast<char>(crc >> (8 * i));
  return file;
}

std::size_t heap_bytes() {
  const auto heap = ::mallinfo2();
  return heap.uordblks + heap.hblkhd;
}

class Growing : public ::testing::Test {
 protected:
  std::string small_file() {
    const auto engine = home_.open_live().value();
    set(*engine, "key", "value");
    engine->put(Table::system, "a", {});
    EXPECT_TRUE(engine->flush());
    return content_of(path_ + "/live-1");
  }
  IoResult<std::unique_ptr<Engine>> open_with(const std::string& file) {
    fs::remove(path_ + "/live-1");
    std::ofstream(path_ + "/live-1", std::ios::binary) << file;
    return home_.open_live();
  }

  test_states::Scratch scratch_;
  std::string path_ = scratch_.path + "/keyspace";
  std::vector<std::string> steps_;
  std::uint64_t room_ = UINT64_MAX;
  GrowingHome home_{path_,
                    {.room_left = [this](const std::string&, bool) { return room_; }},
                    [this](std::string_view step) {
                      steps_.emplace_back(step);
                      return IoResult<void>();
                    }};
};

TEST_F(Growing, OnlyAFlushOfChangesTouchesTheDisk) {
  const auto engine = home_.open_live().value();
  ASSERT_TRUE(engine->flush());
  set(*engine, "k", "v");
  auto job = engine->begin_flush();
  EXPECT_THAT(steps_, IsEmpty());
  EXPECT_THAT(names_in(path_), IsEmpty());
  ASSERT_TRUE(job());
  EXPECT_EQ(engine->bytes_unflushed(), 0U);
  ASSERT_TRUE(engine->flush());
  EXPECT_THAT(steps_, ElementsAre("write", "rename", "sync"));
  EXPECT_THAT(names_in(path_), ElementsAre("live-1"));
}

TEST_F(Growing, TheFileIsAsDescribed) {
  using namespace std::string_literals;
  EXPECT_EQ(small_file(), resealed("QUORASML....\1\0\0\0\57\0\0\0"s + "\0\1\0\0\0\0\0\0\0a"s +
                                   "\1\3\0\0\0\5\0\0\0keyvalue"s));
}

TEST_F(Growing, MovesWhenAFlushFindsItLargerAndStays) {
  const std::size_t brim = small_state_bytes - SmallState::header_bytes - SmallState::row_header_bytes - 1;
  auto engine = home_.open_live().value();
  set(*engine, "k", std::string(2 * brim, 'x'));
  set(*engine, "k", std::string(brim, 'x'));
  ASSERT_TRUE(engine->flush());
  EXPECT_EQ(fs::file_size(path_ + "/live-1"), small_state_bytes);
  EXPECT_THAT(RocksHome(path_).open_live().error().what, HasSubstr("small state"));
  set(*engine, "l", "");
  steps_.clear();
  ASSERT_TRUE(engine->flush());
  EXPECT_THAT(steps_, ElementsAre("open", "sync", "fill", "rename", "sync", "remove", "open", "sync"));
  engine->erase(table, "k");
  ASSERT_TRUE(engine->flush());
  engine.reset();
  EXPECT_THAT(names_in(path_), ElementsAre("live-2"));
  const Rows left{{{table, "l"}, ""}};
  EXPECT_EQ(rows_of(*RocksHome(path_).open_live().value()), left);
  EXPECT_EQ(rows_of(*home_.open_live().value()), left);
}

TEST_F(Growing, IsReadAndWrittenWhileAnotherThreadFlushesAndMovesIt) {
  const auto engine = home_.open_live().value();
  Rows written;
  for (int round = 0; round < 12; ++round) {
    std::atomic<bool> done{false};
    const std::jthread flusher(
        [&done, job = engine->begin_flush(), snapshot = engine->snapshot(), then = written]() mutable {
          EXPECT_TRUE(job());
          EXPECT_TRUE(rows_of(*snapshot) == then);
          done = true;
        });
    for (int i = 0; i < 40 || !done; ++i) {
      const std::string key = std::to_string(100 * round + i % 40);
      set(*engine, key, written[{table, key}] = std::to_string(i) + std::string(1000, 'v'));
      if (i % 8 != 0) continue;
      EXPECT_TRUE(rows_of(*engine) == written);
    }
  }
  EXPECT_TRUE(fs::is_directory(path_ + "/live-2"));
}

TEST_F(Growing, AJobThatWasDroppedLosesNothing) {
  auto engine = home_.open_live().value();
  set(*engine, "k", "v");
  (void)engine->begin_flush();
  auto job = engine->begin_flush();
  engine.reset();
  EXPECT_FALSE(home_.open_live()) << "the job may still write";
  EXPECT_FALSE(home_.set_aside_live());
  ASSERT_TRUE(job());
  job = nullptr;
  EXPECT_EQ(rows_of(*home_.open_live().value()).size(), 1U);
}

TEST_F(Growing, EveryCutAndEveryWrongBitIsDamage) {
  const std::string whole = small_file();
  std::vector<std::string> damaged{whole + '\0', std::string(whole.size(), '\0')};
  for (std::size_t at = 0; at < whole.size(); ++at) {
    damaged.push_back(whole.substr(0, at));
    for (int bit = 0; bit < 8; ++bit) damaged.emplace_back(whole)[at] ^= static_cast<char>(1 << bit);
  }
  for (const auto& file : damaged) {
    const auto opened = open_with(file);
    ASSERT_FALSE(opened);
    EXPECT_EQ(opened.error().kind, IoErrorKind::corrupt);
    EXPECT_THAT(opened.error().what, HasSubstr(path_ + "/live-1"));
  }
  for (int repair = 0; repair < 2; ++repair) {  // the second finds nothing to set aside
    ASSERT_TRUE(home_.set_aside_live());
    EXPECT_THAT(rows_of(*home_.open_live().value()), IsEmpty());
    EXPECT_EQ(content_of(path_ + "/damaged"), damaged.back());
  }
}

TEST_F(Growing, ALaterFormatIsNotDamage) {
  std::string file = small_file();
  file[12] = 2;
  const auto opened = open_with(resealed(file));
  ASSERT_FALSE(opened);
  EXPECT_EQ(opened.error().kind, IoErrorKind::failed);
  EXPECT_THAT(opened.error().what, HasSubstr("format version 2"));
}

TEST_F(Growing, AnyRowsBehindARightChecksumAreRefusedOrReadable) {
  const std::string whole = small_file();
  Rng rng(1);
  int refused = 0;
  constexpr int rounds = 5000;
  for (int round = 0; round < rounds; ++round) {
    std::string file = whole;
    for (auto n = 1 + rng.below(3); n > 0; --n) {
      const auto at = SmallState::header_bytes + rng.below(file.size() - SmallState::header_bytes);
      file[at] = static_cast<char>(rng.below(rng.chance(0.5) ? 9 : 256));
    }
    const auto state = SmallState::parse(Bytes::copy(resealed(file)), "file");
    refused += state ? 0 : 1;
    if (!state) continue;
    std::size_t bytes = SmallState::header_bytes;
    for (const auto& [name, value] : rows_of(**state)) {
      std::string found;
      ASSERT_TRUE((*state)->get(name.first, name.second, found) && found == value);
      bytes += SmallState::row_header_bytes + name.second.size() + value.size();
    }
    ASSERT_EQ(bytes, file.size());
  }
  EXPECT_GT(refused, 0);
  EXPECT_LT(refused, rounds);
}

TEST_F(Growing, AReceivedStateThatIsLargeIsNotKeptInMemory) {
  auto staging = home_.create_staging().value();
  for (int i = 0; i < 200; ++i) set(*staging, std::to_string(i), std::string(1000, 'v'));
  EXPECT_THAT(names_in(path_), ElementsAre("staging.small"));
  for (int i = 200; i < 400; ++i) set(*staging, std::to_string(i), std::string(1000, 'v'));
  EXPECT_THAT(names_in(path_), ElementsAre("staging", "staging.small"));
  ASSERT_TRUE(staging->flush());
  staging.reset();
  ASSERT_TRUE(home_.promote_staging());
  EXPECT_EQ(rows_of(*home_.open_live().value()).size(), 400U);

  ASSERT_TRUE(home_.create_staging());
  ASSERT_TRUE(home_.promote_staging());
  EXPECT_THAT(names_in(path_), ElementsAre("live-3"));
  EXPECT_TRUE(fs::is_regular_file(path_ + "/live-3")) << "a small one makes the state small again";
}

TEST_F(Growing, AReceivedStateLeavesRoomForTheLogAndAFlushNeedNot) {
  room_ = 0;
  for (const std::size_t bytes : {std::size_t{1}, 2 * small_state_bytes}) {
    const auto staging = home_.create_staging().value();
    set(*staging, "k", std::string(bytes, 'v'));
    EXPECT_EQ(staging->flush().error().kind, IoErrorKind::full) << bytes;
  }
  const auto live = home_.open_live().value();
  for (const std::size_t bytes : {std::size_t{1}, 2 * small_state_bytes}) {
    set(*live, "k", std::string(bytes, 'v'));
    EXPECT_TRUE(live->flush()) << bytes;
  }
}

TEST_F(Growing, ADiscardedStateDoesNotComeBack) {
  const auto staging = home_.create_staging().value();
  set(*staging, "k", "v");
  home_.discard_staging();
  EXPECT_FALSE(staging->flush());
  set(*staging, "k", std::string(small_state_bytes, 'v'));
  EXPECT_TRUE(staging->failure());
  EXPECT_THAT(names_in(path_), IsEmpty());
}

TEST_F(Growing, LargeStatesShareACache) {
  const RocksConfig config{.room_left = nullptr, .shared_cache = make_shared_cache(64U << 20U)};
  GrowingHome one(path_ + "/one", config);
  RocksHome other(path_ + "/other", config);
  const std::array engines{one.open_live().value(), other.open_live().value()};
  for (std::size_t i = 0; i < engines.size(); ++i) {
    set(*engines[i], "large", std::string(small_state_bytes, 'v'));
    set(*engines[i], "k", std::to_string(i));
    ASSERT_TRUE(engines[i]->flush());
    set(*engines[i], "later", "");  // by now the flushed rows are read from the database
  }
  for (std::size_t i = 0; i < engines.size(); ++i) {
    const auto blocks = config.shared_cache->blocks->GetUsage();
    const auto free = config.shared_cache->rows->free();
    std::string value;
    ASSERT_TRUE(engines[i]->get(table, "k", value));
    EXPECT_EQ(value, std::to_string(i));
    ASSERT_TRUE(engines[i]->get(table, "large", value));
    EXPECT_GT(config.shared_cache->blocks->GetUsage(), blocks);
    EXPECT_LT(config.shared_cache->rows->free(), free);
  }
}

// Under a sanitizer the heap is not the one that is asked here, and seems empty.
TEST_F(Growing, AThousandHomesHoldNoDescriptorNoThreadAndLittleMemory) {
  constexpr std::size_t count = 1000;
  std::vector<std::unique_ptr<GrowingHome>> homes(count);
  std::vector<std::unique_ptr<Engine>> engines(count);
  const std::size_t descriptors = names_in("/proc/self/fd").size();
  const std::size_t threads = names_in("/proc/self/task").size();
  const std::size_t before = heap_bytes();
  const auto each = [&](const char* what) {
    const std::size_t bytes = (std::max(heap_bytes(), before) - before) / count;
    std::cout << what << ": " << bytes << " bytes of heap a home\n";
    EXPECT_LE(names_in("/proc/self/fd").size(), descriptors);
    EXPECT_LE(names_in("/proc/self/task").size(), threads);
    return bytes;
  };
  for (std::size_t i = 0; i < count; ++i) {
    homes[i] = std::make_unique<GrowingHome>(path_ + "/" + std::to_string(i));
    engines[i] = homes[i]->open_live().value();
  }
  EXPECT_LT(each("empty"), 4096U);
  for (const auto& engine : engines) {
    for (std::size_t row = 0; row < 10; ++row) {
      engine->put(static_cast<Table>(row % 3), "key" + std::to_string(row) + "------",
                  Bytes::copy(std::string(90, 'v')));
    }
  }
  EXPECT_LT(each("10 rows of 100 bytes, not flushed"), 12288U);
  for (const auto& engine : engines) ASSERT_TRUE(engine->flush());
  EXPECT_LT(each("flushed"), 5120U);
}

TEST(GrowingHome, AnUnusablePathIsAnError) {
  const test_states::Scratch scratch;
  std::ofstream(scratch.path + "/file") << "not a directory";
  EXPECT_FALSE(GrowingHome(scratch.path + "/file/keyspace").open_live());
}

}  // namespace
}  // namespace quorate::storage::growing_home_test
