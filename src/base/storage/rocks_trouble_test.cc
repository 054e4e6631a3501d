#include "storage/rocks_trouble.h"

#include <cerrno>
#include <string>
#include <system_error>

#include <gtest/gtest.h>

namespace quorate::storage::rocks {
namespace {

using rocksdb::BackgroundErrorReason;
using rocksdb::Status;

Status of_the_system(int error) {
  return Status::IOError("While appending to file", std::generic_category().message(error));
}
IoErrorKind kind(const Status& status) { return io_error("write", "/state", status).kind; }

TEST(RocksTrouble, HasAKindThatTellsWhatToDo) {
  EXPECT_EQ(kind(Status::NoSpace()), IoErrorKind::full);
  EXPECT_EQ(kind(of_the_system(EDQUOT)), IoErrorKind::full);
  EXPECT_EQ(kind(Status::Corruption("block checksum mismatch")), IoErrorKind::corrupt);
  EXPECT_EQ(kind(Status::PathNotFound("000007.sst")), IoErrorKind::corrupt);
  EXPECT_EQ(kind(of_the_system(EIO)), IoErrorKind::failed);
  EXPECT_EQ(io_error("mkdir", "/state", std::error_code(EDQUOT, std::generic_category())).kind,
            IoErrorKind::full);
}

// Of a stalled write RocksDB says that it is incomplete, and why in words.
TEST(RocksTrouble, IsWhatHappenedBehindACallThatDoesNotTell) {
  Troubles troubles(false);
  const Status stalled = Status::Incomplete("IO error: No space left on device");
  EXPECT_EQ(troubles.cause(stalled), stalled);
  for (const Status& behind :
       {Status::NoSpace("full"), of_the_system(EDQUOT), Status::Corruption("damaged")}) {
    Status told = behind;
    troubles.OnBackgroundError(BackgroundErrorReason::kCompaction, &told);
    EXPECT_EQ(told, behind) << "or writes would wait for ever";
    EXPECT_EQ(kind(troubles.cause(stalled)), kind(behind));
    EXPECT_EQ(troubles.cause(of_the_system(EIO)), of_the_system(EIO));
  }
  troubles.over();
  EXPECT_FALSE(troubles.any());
}

TEST(RocksTrouble, IsNoneWhereACompactionWaitsForRoom) {
  Troubles troubles(true);
  Status full = Status::NoSpace();
  troubles.OnBackgroundError(BackgroundErrorReason::kCompaction, &full);
  EXPECT_TRUE(full.ok());
  EXPECT_FALSE(troubles.any());
  full = Status::NoSpace();
  troubles.OnBackgroundError(BackgroundErrorReason::kManifestWrite, &full);
  EXPECT_FALSE(full.ok());
  EXPECT_TRUE(troubles.any());
}

}  // namespace
}  // namespace quorate::storage::rocks
