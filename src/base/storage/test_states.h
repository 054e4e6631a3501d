// What the tests of GrowingHome share.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include <gtest/gtest.h>
#include <unistd.h>

#include "storage/engine.h"

namespace quorate::storage::test_states {

struct Scratch {
  Scratch() { EXPECT_NE(::mkdtemp(path.data()), nullptr); }
  Scratch(const Scratch&) = delete;
  Scratch& operator=(const Scratch&) = delete;
  ~Scratch() { std::filesystem::remove_all(path); }

  std::string path = ::testing::TempDir() + "quorate-small-XXXXXX";
};

using Rows = std::map<std::pair<Table, std::string>, std::string>;

inline Rows rows_of(const Reader& reader) {
  Rows rows;
  for (std::size_t i = 0; i < table_count; ++i) {
    const auto table = static_cast<Table>(i);
    const auto at = reader.cursor(table);
    for (at->seek(""); at->valid(); at->next()) rows[{table, std::string(at->key())}] = at->value();
  }
  return rows;
}

}  // namespace quorate::storage::test_states
