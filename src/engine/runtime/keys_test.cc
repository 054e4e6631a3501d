#include "runtime/keys.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>

#include "runtime/test_directory.h"

namespace quorate::runtime {
namespace {

struct KeysTest : ::testing::Test {
  void list(const std::string& text) const { std::ofstream(here.path() + "/member.keys") << text; }
  [[nodiscard]] auto open() const { return Keys::open(here.path(), NodeId(1)); }

  TestDirectory here;
  TestDirectory there;
  std::shared_ptr<Keys> other = Keys::open(there.path(), NodeId(26)).value();
  std::string its_key = other->of(NodeId(26));
};

TEST_F(KeysTest, KeysOutliveARestartAndThePrivateOneIsTheOwners) {
  const auto first = open().value();
  EXPECT_FALSE(first->verify(NodeId(26), "text", other->sign(NodeId(26), "text")));
  ASSERT_TRUE(first->keep(NodeId(26), its_key));
  const auto again = open().value();
  EXPECT_EQ(again->of(NodeId(1)), first->of(NodeId(1)));
  EXPECT_TRUE(again->verify(NodeId(26), "text", other->sign(NodeId(26), "text")));
  EXPECT_TRUE(again->sign(NodeId(26), "text").empty());
  EXPECT_EQ(std::filesystem::status(here.path() + "/node.key").permissions(), std::filesystem::perms{0600});
}

TEST_F(KeysTest, TheListIsTakenAsPeopleWriteIt) {
  list("\xef\xbb\xbf# ours\r\n\r\n  0x1A\t" + key_text(its_key) + " # the second\r\n");
  EXPECT_EQ(open().value()->of(NodeId(26)), its_key);
  list("\n26 12ab\n");
  EXPECT_THAT(open().error(), ::testing::HasSubstr("member.keys:2: expected a member's id"));
}

TEST_F(KeysTest, ALostKeyMattersOnlyOnceOthersRelyOnIt) {
  ASSERT_TRUE(open());
  std::filesystem::remove(here.path() + "/node.key");
  ASSERT_TRUE(open().value()->keep(NodeId(26), its_key));
  std::filesystem::remove(here.path() + "/node.key");
  EXPECT_THAT(open().error(), ::testing::HasSubstr("Restore node.key"));
}

}  // namespace
}  // namespace quorate::runtime
