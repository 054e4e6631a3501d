#include "backup/stream.h"

#include <deque>
#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "backup/sender.h"
#include "storage/backup.h"
#include "storage/memory_engine.h"
#include "storage/posix_disk.h"
#include "storage/seal.h"

namespace quorate::backup {
namespace {

Label some_label() { return {"orders", "redis", "raft", ClusterId(77), 1234, 1'800'000'000, true}; }

// Gives its pieces at once, or when the test calls `waiting`.
class Pieces final : public Stream {
 public:
  explicit Pieces(std::deque<std::string> pieces, std::move_only_function<void()>* waiting = nullptr)
      : pieces_(std::move(pieces)), waiting_(waiting) {}

  void next(Done done) override {
    Piece piece{pieces_.front(), pieces_.size() == 1};
    pieces_.pop_front();
    if (waiting_ == nullptr) return done(std::move(piece));
    *waiting_ = [piece, done = std::move(done)]() mutable { done(piece); };
  }

 private:
  std::deque<std::string> pieces_;
  std::move_only_function<void()>* waiting_;
};

class Flawed final : public storage::Inspection {
 public:
  void row(storage::Table, std::string_view, std::string_view) override {}
  std::optional<std::string> verdict() override { return "a row is missing"; }
};

class BackupFile : public ::testing::Test {
 protected:
  void TearDown() override { std::filesystem::remove(path); }

  StreamPtr rows(const std::string& value, std::unique_ptr<storage::Inspection> inspection = nullptr) {
    engine->put(storage::Table{7}, "key", Bytes::copy(value));
    return rows_of(engine->snapshot(), std::move(inspection));
  }
  std::optional<Label> label() const { return read_label(*storage::open_to_read(path).value()).value(); }

  storage::MemoryHome home;
  std::unique_ptr<storage::Engine> engine = home.open_live().value();
  const std::string path = ::testing::TempDir() + "backup-" + std::to_string(getpid());
};

TEST_F(BackupFile, RowsWithALabelAreReadByTheReaderThatKnowsNoLabels) {
  for (const std::size_t size : {0U, 470U, 500'000U}) {
    ASSERT_TRUE(write_file(path, *sealed(some_label(), rows(std::string(size, 'v')))));
    EXPECT_EQ(label(), some_label());
    std::vector<std::size_t> sizes;
    ASSERT_TRUE(storage::read_backup(path, [&](auto, auto, auto value) { sizes.push_back(value.size()); }));
    EXPECT_THAT(sizes, ::testing::ElementsAre(size));
  }
}

TEST_F(BackupFile, PagesOfEtcdKeepTheirSizeHoweverTheyAreCutIntoPieces) {
  const std::deque<std::string> pieces{"", std::string(1030, '\0'), "", std::string(7162, '\0')};
  EXPECT_EQ(write_file(path, *sealed(some_label(), std::make_unique<Pieces>(pieces))).value(),
            8192 + storage::seal_bytes);
  EXPECT_EQ(label(), some_label());
  EXPECT_EQ(storage::check_seal(*storage::open_to_read(path).value()).value(), storage::Seal::sound);
}

TEST_F(BackupFile, AStoredValueIsNotTakenForTheLabelOfAnOldFile) {
  // One of these sizes puts the text exactly where a label would be.
  for (std::size_t before = 0; before < 512; ++before) {
    const std::string value = std::string(before, 'x') + encode(some_label()) + std::string(600, '\0');
    engine->put(storage::Table{7}, "key", Bytes::copy(value));
    std::string file;
    storage::BackupWriter(engine->snapshot()).fill(file, SIZE_MAX);
    std::ofstream(path) << file << std::string(storage::seal_bytes, 's');
    ASSERT_EQ(label(), std::nullopt) << before;
  }
}

TEST_F(BackupFile, ADamagedStateLeavesNoFile) {
  const auto written = write_file(path, *sealed(some_label(), rows("v", std::make_unique<Flawed>())));
  EXPECT_THAT(written.error(), ::testing::HasSubstr("a row is missing"));
  EXPECT_FALSE(std::filesystem::exists(path) || std::filesystem::exists(path + ".part"));
}

TEST(BackupSender, StopsWhileThereIsNoRoomAndGoesOnAfterALatePiece) {
  std::move_only_function<void()> waiting;
  std::string taken;
  bool room = true;
  Sender sender(std::make_unique<Pieces>(std::deque<std::string>{"a", "b"}, &waiting),
                {[&] { return room; }, [&](const Next& piece) { taken += piece->bytes; }});
  sender.resume();
  sender.resume();
  room = false;
  std::exchange(waiting, nullptr)();
  EXPECT_EQ(taken, "a");
  EXPECT_FALSE(waiting);
  room = true;
  sender.resume();
  std::exchange(waiting, nullptr)();
  EXPECT_EQ(taken, "ab");
  EXPECT_FALSE(waiting);
}

TEST(BackupSender, MayBeDestroyedByItsSink) {
  std::unique_ptr<Sender> sender;
  int taken = 0;
  sender = std::make_unique<Sender>(
      std::make_unique<Pieces>(std::deque<std::string>{"a", "b"}),
      Sender::Sink{[] { return true; }, [&](const Next&) { ++taken, sender.reset(); }});
  sender->resume();
  EXPECT_EQ(taken, 1);
}

}  // namespace
}  // namespace quorate::backup
