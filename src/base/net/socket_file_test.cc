#include "net/socket_file.h"

#include <filesystem>
#include <fstream>

#include <gmock/gmock.h>
#include <unistd.h>

namespace quorate::net {
namespace {

struct SocketFile : testing::Test {
  ~SocketFile() override { std::filesystem::remove(path); }
  std::string path = testing::TempDir() + "socket_file_test." + std::to_string(::getpid());
  boost::asio::io_context context;
};

TEST_F(SocketFile, IsReplacedOnlyWhenNobodyListens) {
  auto first = listen_on_file(context, path);
  ASSERT_TRUE(first) << first.error();
  EXPECT_THAT(listen_on_file(context, path).error(), testing::HasSubstr("in use"));
  EXPECT_TRUE(connect_to_file(context, path));
  first->close();
  EXPECT_EQ(connect_to_file(context, path).error(), "Connection refused");
  const auto second = listen_on_file(context, path);
  ASSERT_TRUE(second) << second.error();
  EXPECT_TRUE(connect_to_file(context, path));
}

TEST_F(SocketFile, AnotherFileStays) {
  std::ofstream(path) << "precious";
  EXPECT_FALSE(listen_on_file(context, path));
  EXPECT_EQ(std::filesystem::file_size(path), 8U);
}

TEST_F(SocketFile, ALongPathIsNotCut) {
  EXPECT_THAT(listen_on_file(context, path + std::string(108, 'x')).error(), testing::HasSubstr("too long"));
}

}  // namespace
}  // namespace quorate::net
