#include "runtime/progress.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>

#include "runtime/progress_check.h"
#include "runtime/test_directory.h"
#include "storage/posix_disk.h"

namespace quorate::runtime {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Verdict = Progress::Verdict;

struct ProgressTest : testing::Test {
  ProgressTest() {
    identity.node = NodeId(1);
    identity.cluster = ClusterId(9);
  }
  std::expected<Progress, std::string> try_start(std::uint64_t batch) {
    ++identity.incarnation;
    return Progress::begin(path, identity, key, ++runs, batch);
  }
  Progress start(std::uint64_t batch) { return try_start(batch).value(); }
  void copy(const char* from, const char* to) const {
    std::filesystem::copy_file(path + from, path + to, std::filesystem::copy_options::overwrite_existing);
  }

  const TestDirectory scratch;
  const std::string& path = scratch.path();
  std::unique_ptr<storage::Disk> disk = storage::open_directory(path).value();
  crypto::Key key = crypto::Key::from_seed(std::string(32, 'a')).value();
  Identity identity;
  std::uint64_t runs = 0;
};

TEST_F(ProgressTest, NoNumberOfRestartsContradictsAMark) {
  const ProgressMark mark = start(1).mark(20);
  for (std::uint64_t batch = 20; batch < 300; ++batch)
    ASSERT_EQ(start(batch).judge(mark, batch), Verdict::consistent) << batch;
}

TEST_F(ProgressTest, AnImageFromWithinARunIsNoticedHoweverMuchItWritesLater) {
  const ProgressMark mark = start(1).mark(20);
  EXPECT_EQ(start(19).judge(mark, 500), Verdict::set_back);
  EXPECT_EQ(start(500).judge(mark, 500), Verdict::set_back);
}

TEST_F(ProgressTest, AnImageThatLacksARunIsNoticedAfterManyStarts) {
  (void)start(1);
  copy("/starts", "/image");
  const ProgressMark mark = start(10).mark(11);
  copy("/image", "/starts");
  for (std::uint64_t batch = 10; batch < 100; batch += 10)
    EXPECT_EQ(start(batch).judge(mark, batch), Verdict::set_back);
}

TEST_F(ProgressTest, AProcessThatWasSetBackNoticesIt) {
  const Progress progress = start(1);
  EXPECT_EQ(progress.judge(progress.mark(20), 20), Verdict::consistent);
  EXPECT_EQ(progress.judge(progress.mark(20), 19), Verdict::set_back);
}

TEST_F(ProgressTest, APeerCanNotForgeProof) {
  const ProgressMark mark = start(1).mark(20);
  const Progress next = start(20);
  EXPECT_EQ(next.judge({mark.run, 21, mark.tag}, 20), Verdict::consistent);
  EXPECT_EQ(next.judge({77, 21, mark.tag}, 20), Verdict::made_by_a_predecessor);
}

TEST_F(ProgressTest, ADamagedListOfStartsOrANewKeyAccusesNobody) {
  const ProgressMark mark = start(1).mark(20);
  key = crypto::Key::from_seed(std::string(32, 'b')).value();
  const Progress rekeyed = start(20);
  EXPECT_EQ(rekeyed.judge(mark, 20), Verdict::consistent);
  std::ofstream(path + "/starts", std::ios::app) << "x";
  const Progress damaged = start(30);
  EXPECT_EQ(damaged.judge(mark, 30), Verdict::consistent);
  EXPECT_EQ(damaged.judge(rekeyed.mark(30), 30), Verdict::consistent);
  EXPECT_EQ(damaged.judge(rekeyed.mark(31), 30), Verdict::set_back);
}

TEST_F(ProgressTest, AnOutdatedDirectoryStartsOnlyAsAnotherCluster) {
  ASSERT_TRUE(start(1).mark_outdated("it is old"));
  EXPECT_THAT(try_start(1).error(), HasSubstr("it is old"));
  identity.cluster = ClusterId(10);
  EXPECT_TRUE(try_start(1));
}

TEST_F(ProgressTest, MarksOfPeersOutliveARestartButNoRestore) {
  const Progress other = start(1);
  {
    const auto marks = PeerMarks::open(*disk, identity).value();
    for (const std::uint64_t batch : {5U, 7U, 6U}) marks->note(NodeId(2), other.mark(batch));
    marks->note(NodeId(3), other.mark(1));
  }
  std::fstream(path + "/peer-marks").seekp(64 + 24) << "x";
  identity.incarnation = 2;
  EXPECT_EQ(PeerMarks::open(*disk, identity).value()->of(NodeId(2)), other.mark(7));
  EXPECT_FALSE(PeerMarks::open(*disk, identity).value()->of(NodeId(3))) << "its slot is damaged";
  identity.incarnation = 1;
  EXPECT_FALSE(PeerMarks::open(*disk, identity).value()->of(NodeId(2)));
}

// Node 1 at its second start, connected to the nodes 2 and 3.
struct ProgressCheckTest : ProgressTest {
  ProgressCheckTest() {
    lost = start(1).mark(11);
    const auto note = [this](const char* what) {
      return
          [this, what](NodeId peer, KeyspaceId, const Bytes&) { events.push_back(what + to_string(peer)); };
    };
    ProgressCheck::Host host{.tell =
                                 [this](NodeId, const NodeMessage& message) {
                                   if (const auto* mark = std::get_if<ProgressMark>(&message))
                                     events.push_back("mark " + std::to_string(mark->batch));
                                 },
                             .transmit = note("to "),
                             .deliver = note("from "),
                             .last_batch = [this] { return batch; },
                             .contradicted = [this](NodeId, Verdict) { check->stop(); },
                             .peer_urls = {}};
    Progress progress = start(batch);
    check.emplace(context, std::move(progress), PeerMarks::open(*disk, identity).value(), host, false);
    check->expect({two, three});
    context.run_one();
    for (const NodeId peer : {two, three}) {
      check->met(peer, true);
      check->connection_changed(peer, true);
    }
    check->send(two, KeyspaceId(5), {});
    check->receive(two, KeyspaceId(5), {});
  }

  const NodeId two{2};
  const NodeId three{3};
  std::uint64_t batch = 10;
  ProgressMark lost;
  std::vector<std::string> events;
  boost::asio::io_context context{1};
  std::optional<ProgressCheck> check;
};

TEST_F(ProgressCheckTest, FramesWaitForAllPeersAndThenFollowAMark) {
  check->receive(two, LastMark{});
  EXPECT_THAT(events, IsEmpty());
  check->receive(three, LastMark{});
  check->send(two, KeyspaceId(5), {});
  batch = 12;
  check->send(two, KeyspaceId(5), {});
  EXPECT_THAT(events, ElementsAre("mark 10", "to 2", "from 2", "to 2", "mark 12", "to 2"));
}

TEST_F(ProgressCheckTest, NoFramePassesIfTheLastPeerKnowsBetter) {
  check->receive(two, LastMark{});
  check->receive(three, LastMark{lost});
  check->send(two, KeyspaceId(5), {});
  EXPECT_THAT(events, IsEmpty());
}

TEST_F(ProgressCheckTest, APeerThatNeverAnswersHoldsUpOnlyItsOwnLink) {
  check->receive(two, LastMark{});
  check->receive(three, KeyspaceId(5), {});
  while (check->waits_for_peers()) context.run_one();
  EXPECT_THAT(events, ElementsAre("mark 10", "to 2", "from 2"));
}

}  // namespace
}  // namespace quorate::runtime
