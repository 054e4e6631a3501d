// Bits that change in the files of a state: every way of reading gives all rows as they were, or says that it
// can not.
#include <chrono>
#include <filesystem>
#include <fstream>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include <gmock/gmock.h>
#include <unistd.h>

#include "core/rng.h"
#include "storage/rocks_engine.h"

namespace quorate::storage::rocks_damage_test {
namespace {

namespace fs = std::filesystem;

constexpr Table table{1};

struct Unreadable {};  // thrown where a process would end

std::string make_directory() {
  std::string name = ::testing::TempDir() + "quorate-damage-XXXXXX";
  return ::mkdtemp(name.data());
}

std::unique_ptr<RocksHome> home_at(const std::string& path) {
  RocksConfig config;
  config.unreadable = [](const std::string&) { throw Unreadable(); };
  return std::make_unique<RocksHome>(path, config);
}

using Rows = std::map<std::string, std::string>;
using Way = void (*)(const Reader& state, const Rows& rows);

void forward(const Reader& state, const Rows& rows) {
  Rows found;
  const auto cursor = state.cursor(table);
  for (cursor->seek(""); cursor->valid(); cursor->next()) found.emplace(cursor->key(), cursor->value());
  EXPECT_EQ(found.size(), rows.size());
  EXPECT_TRUE(found == rows);
}

void backward(const Reader& state, const Rows& rows) {
  Rows found;
  const auto cursor = state.cursor(table);
  for (cursor->seek_last("\xff"); cursor->valid(); cursor->prev())
    found.emplace(cursor->key(), cursor->value());
  EXPECT_EQ(found.size(), rows.size());
  EXPECT_TRUE(found == rows);
}

// To each row, from right in front of it, and on to the next.
void seeks(const Reader& state, const Rows& rows) {
  const auto cursor = state.cursor(table);
  std::string before;
  for (auto row = rows.begin(); row != rows.end(); before = row->first + '\0', ++row) {
    cursor->seek(before);
    ASSERT_TRUE(cursor->valid()) << row->first;
    ASSERT_EQ(cursor->key(), row->first);
    cursor->next();
    const auto next = std::next(row);
    ASSERT_EQ(cursor->valid(), next != rows.end()) << row->first;
    if (cursor->valid()) {
      ASSERT_EQ(cursor->key(), next->first);
    }
  }
}

void seeks_to_the_last(const Reader& state, const Rows& rows) {
  const auto cursor = state.cursor(table);
  for (auto row = rows.begin(); row != rows.end(); ++row) {
    cursor->seek_last(row->first + '\0');
    ASSERT_TRUE(cursor->valid()) << row->first;
    ASSERT_EQ(cursor->key(), row->first);
    cursor->prev();
    ASSERT_EQ(cursor->valid(), row != rows.begin()) << row->first;
    if (cursor->valid()) {
      ASSERT_EQ(cursor->key(), std::prev(row)->first);
    }
  }
}

void gets(const Reader& state, const Rows& rows) {
  std::string value;
  for (const auto& [key, expected] : rows) {
    ASSERT_TRUE(state.get(table, key, value)) << key;
    ASSERT_EQ(value, expected) << key;
  }
}

constexpr Way ways[] = {forward, backward, seeks, seeks_to_the_last, gets};

// Files side by side in one level, with others over them that change and erase rows here and there.
class RocksDamageTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() {
    path_ = make_directory();
    rows_.clear();
    auto home = home_at(path_);
    auto live = std::move(*home->open_live());
    Rng rng(1);
    const auto put = [&](const std::string& key, std::size_t size) {
      std::string value(size, ' ');
      for (auto& c : value) c = static_cast<char>(rng.below(256));
      live->put(table, key, Bytes::copy(value));
      rows_[key] = value;
    };
    for (const char part : {'a', 'b', 'c', 'd'}) {
      for (int i = 0; i < 50; ++i) put(part + std::to_string(100 + i), 200);
      ASSERT_TRUE(live->flush());
    }
    for (const char* key : {"a120", "b100", "b149", "c100", "d149"}) put(key, 10);
    for (const char* key : {"a149", "b101", "c149"}) {
      live->erase(table, key);
      rows_.erase(key);
    }
    ASSERT_TRUE(live->flush());
  }
  static void TearDownTestSuite() { fs::remove_all(path_); }

  [[nodiscard]] static std::vector<std::string> files(const std::string& kind) {
    std::vector<std::string> found;
    for (const auto& entry : fs::directory_iterator(path_ + "/live-1")) {
      const auto name = entry.path().filename().string();
      if (name.contains(kind) && entry.file_size() > 0) found.push_back(name);
    }
    std::ranges::sort(found);
    return found;
  }

  static void damage(const std::string& file, std::uint64_t offset) {
    std::fstream bytes(file, std::ios::in | std::ios::out | std::ios::binary);
    bytes.seekg(static_cast<std::streamoff>(offset));
    const int byte = bytes.get();
    bytes.seekp(static_cast<std::streamoff>(offset));
    bytes.put(static_cast<char>(byte ^ 64));
  }

  struct Noticed {
    bool at_the_start = false;
    unsigned reading = 0;  // how many ways
  };
  // What comes of one flipped bit.
  static Noticed flip(const std::string& file, std::uint64_t offset) {
    const std::string copy = make_directory();
    fs::copy(path_, copy, fs::copy_options::recursive | fs::copy_options::overwrite_existing);
    damage(copy + "/live-1/" + file, offset);
    Noticed noticed;
    {
      const auto home = home_at(copy);
      auto live = home->open_live();
      noticed.at_the_start = !live;
      for (const Way way : ways) {
        if (!live) break;
        for (const bool pinned : {false, true}) {
          try {
            pinned ? way(*(*live)->snapshot(), rows_) : way(**live, rows_);
          } catch (const Unreadable&) {
            ++noticed.reading;
          }
        }
      }
      if (noticed.reading != 0) {
        live->reset();
        const auto again = home_at(copy)->open_live();
        EXPECT_FALSE(again) << "it is forgotten";
        if (!again) {
          EXPECT_EQ(again.error().kind, IoErrorKind::corrupt);
        }
      }
    }
    fs::remove_all(copy);
    return noticed;
  }

  static inline std::string path_;
  static inline Rows rows_;
};

TEST_F(RocksDamageTest, NoBlockOfATableIsMissedInSilence) {
  unsigned noticed = 0;
  for (const auto& file : files(".sst")) {
    const auto size = fs::file_size(path_ + "/live-1/" + file);
    // First and last blocks are where one file's rows follow another's.
    for (const std::uint64_t offset : {std::uint64_t{50}, size / 3, size / 2, size * 2 / 3, size - 2500,
                                       size - 1200, size - 700, size - 300, size - 30}) {
      SCOPED_TRACE(file + " at " + std::to_string(offset) + " of " + std::to_string(size));
      if (offset >= size) continue;
      const auto found = flip(file, offset);
      noticed += found.at_the_start || found.reading != 0 ? 1 : 0;
    }
  }
  EXPECT_GT(noticed, 20U);
}

TEST_F(RocksDamageTest, NorWhatTellsOfTheTables) {
  for (const auto& file : files("MANIFEST")) {
    const auto size = fs::file_size(path_ + "/live-1/" + file);
    for (std::uint64_t offset = 0; offset < size; offset += std::max<std::uint64_t>(size / 40, 1)) {
      SCOPED_TRACE(file + " at " + std::to_string(offset) + " of " + std::to_string(size));
      flip(file, offset);
    }
  }
}

// Nobody reads the damaged rows but a compaction. It would be the last: the next flush tells of it.
TEST_F(RocksDamageTest, WhatACompactionFindsIsToldByTheNextFlush) {
  const std::string copy = make_directory();
  fs::copy(path_, copy, fs::copy_options::recursive | fs::copy_options::overwrite_existing);
  damage(copy + "/live-1/" + files(".sst").front(), 50);
  {
    const auto home = home_at(copy);
    const auto live = std::move(*home->open_live());
    IoResult<void> flushed;
    for (int i = 0; flushed && i < 3000; ++i) {
      if (i >= 10) std::this_thread::sleep_for(std::chrono::milliseconds(10));
      for (const char* key : {"a100", "d149"}) live->put(table, key, Bytes::copy(std::to_string(i)));
      flushed = live->flush();
    }
    ASSERT_FALSE(flushed);
    EXPECT_EQ(flushed.error().kind, IoErrorKind::corrupt) << flushed.error().what;
  }
  EXPECT_FALSE(home_at(copy)->open_live());
  fs::remove_all(copy);
}

}  // namespace
}  // namespace quorate::storage::rocks_damage_test
