#include "process/descriptors.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/resource.h>
#include <unistd.h>

namespace quorate::server {
namespace {

TEST(Descriptors, AreCounted) {
  const auto before = open_descriptors();
  EXPECT_GE(before, 3U);
  const int one = ::open("/dev/null", O_RDONLY | O_CLOEXEC);
  ASSERT_GE(one, 0);
  EXPECT_EQ(open_descriptors(), before + 1);
  ::close(one);
  EXPECT_EQ(open_descriptors(), before);
}

TEST(Descriptors, TheLimitIsRaisedToWhatIsAllowed) {
  rlimit before{};
  ASSERT_EQ(::getrlimit(RLIMIT_NOFILE, &before), 0);
  const rlimit low{100, before.rlim_max};
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &low), 0);
  EXPECT_EQ(descriptor_limit(), 100U);
  EXPECT_EQ(raise_descriptor_limit(), before.rlim_max);
  EXPECT_EQ(descriptor_limit(), before.rlim_max);
  ASSERT_EQ(::setrlimit(RLIMIT_NOFILE, &before), 0);
}

TEST(Descriptors, WhatAllStatesMayTakeIsKeptFromClients) {
  for (const std::uint64_t limit : {1024U, 4096U, 1U << 20U}) {
    for (const std::size_t keyspaces : {1U, 3U}) {
      const auto shares = share_descriptors(limit, keyspaces);
      EXPECT_LE(shares.clients + keyspaces * static_cast<std::uint64_t>(shares.state), limit);
      EXPECT_GE(shares.clients, limit / 2);
    }
  }
  EXPECT_EQ(share_descriptors(1U << 20U, 1).state, 512);
}

}  // namespace
}  // namespace quorate::server
