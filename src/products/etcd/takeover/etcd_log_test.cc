#include "etcd/takeover/etcd_log.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <unistd.h>

#include "etcd/model/wire.h"
#include "storage/crc32c.h"

namespace quorate::server::takeover {
namespace {

namespace wire = models::etcd::wire;
using testing::HasSubstr;

class EtcdLogTest : public testing::Test {
 protected:
  EtcdLogTest() {
    std::filesystem::create_directories(directory_);
    next_file();
  }
  ~EtcdLogTest() override { std::filesystem::remove_all(directory_); }

  void next_file() {
    files_.push_back(directory_ + "/" + std::to_string(files_.size()) + ".wal");
    record(4, "");
    record(1, numbers({7, 9}));
  }
  void entries(std::int64_t term, std::int64_t first, std::int64_t last) {
    for (auto index = first; index <= last; ++index) record(2, numbers({0, term, index}));
  }
  void snapshot(std::int64_t term, std::int64_t index) { record(5, numbers({index, term})); }

  // The indexes behind `from`, or the error.
  [[nodiscard]] std::string read(std::uint64_t from) const {
    const auto log = read_etcd_log(directory_, Index(from));
    if (!log) return log.error();
    std::string indexes;
    for (const auto& entry : log->entries) indexes += to_string(entry.index) + " ";
    return indexes;
  }

  std::vector<std::string> files_;

 private:
  static std::string numbers(std::initializer_list<std::int64_t> values) {
    std::string message;
    std::uint32_t field = 0;
    for (const auto value : values) wire::append_int(message, ++field, value);
    return message;
  }
  void record(std::int64_t kind, const std::string& data) {
    checksum_ = storage::crc32c(data, checksum_);
    std::string bytes = numbers({kind, checksum_});
    wire::append_bytes(bytes, 3, data);
    std::ofstream(files_.back(), std::ios::app)
        << static_cast<char>(bytes.size()) << std::string(7, '\0') << bytes;
  }

  std::string directory_ = testing::TempDir() + "quorate-etcd-log-" + std::to_string(::getpid());
  std::uint32_t checksum_ = 0;
};

TEST_F(EtcdLogTest, OnlyTheOldestFilesMayBeGone) {
  for (const int first : {1, 3, 5, 7}) {
    entries(1, first, first + 1);
    next_file();
  }
  std::filesystem::remove(files_[0]);
  EXPECT_EQ(read(2), "3 4 5 6 7 8 ");
  EXPECT_THAT(read(1), HasSubstr("missing between 1 and 3"));
  std::filesystem::remove(files_[2]);
  EXPECT_THAT(read(2), HasSubstr(files_[3] + ": it does not continue the file before it"));
}

// No index is missing here. The lost record replaced an entry.
TEST_F(EtcdLogTest, AFileThatEndsEarlyIsNoticed) {
  entries(1, 1, 2);
  const auto size = std::filesystem::file_size(files_[0]);
  entries(2, 2, 2);
  next_file();
  entries(2, 3, 3);
  std::filesystem::resize_file(files_[0], size);
  EXPECT_THAT(read(0), HasSubstr("does not continue"));
}

TEST_F(EtcdLogTest, AGapMustBeInTheStore) {
  entries(1, 1, 2);
  snapshot(1, 5);
  EXPECT_THAT(read(1), HasSubstr("missing between 2 and 6"));
  entries(1, 6, 7);
  EXPECT_THAT(read(1), HasSubstr("missing between 2 and 6"));
  EXPECT_EQ(read(5), "6 7 ");
}

TEST_F(EtcdLogTest, ALeadersSnapshotVoidsEntriesOfAnOlderTerm) {
  entries(1, 1, 6);
  snapshot(1, 2);  // its own
  EXPECT_EQ(read(4), "5 6 ");
  snapshot(2, 4);
  EXPECT_EQ(read(4), "");
  EXPECT_THAT(read(3), HasSubstr("missing between 3 and 5"));
}

}  // namespace
}  // namespace quorate::server::takeover
